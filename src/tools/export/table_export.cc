// Entities are read twice: first to learn the columns and their types, then to write them.

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>
#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/user_text.h"
#include "graph/value/nested_value.h"
#include "tables/progress.h"
#include "tools/export/exporter.h"
#include "tools/formats/table_files.h"

namespace graft::tools {

using graph::Value;
using graph::ValueType;

namespace {

Error unsurveyed_entity() {
  return {ErrorCode::kConflict, "the user's privileges have changed meanwhile: export again"};
}

// The file of one combination of labels, or of one type. A property has a column for each type that it occurs with.
class ExportedTable {
 public:
  ExportedTable(bool nodes, TableFormat format) : nodes_(nodes), format_(format) {}

  void survey(const ExportedEntity& entity) {
    for (const auto& [key, value] : entity.properties.as_map()) {
      properties_[key][type_of(value)].native &= is_native(value);
    }
  }

  Status open(OutputFile file, const std::vector<std::string>& names, Formulas* formulas) {
    std::vector<TableColumn> columns;
    const auto add = [&](std::string_view name, ValueType type) {
      columns.push_back({std::string(name), {type}, true});
    };
    add(nodes_ ? ":ID" : kRelationshipIdColumn, ValueType::kInteger);
    if (!nodes_) add(":START_ID", ValueType::kInteger);
    if (!nodes_) add(":END_ID", ValueType::kInteger);
    add(nodes_ ? ":LABEL" : ":TYPE", ValueType::kString);
    if (!names.empty()) names_ = Value::string(absl::StrJoin(names, std::string(1, kArrayDelimiter)));
    for (auto& [key, types] : properties_) {
      for (auto& [type, column] : types) {
        column.place = columns.size();
        const bool bare = column.native && types.size() == 1 && !key.empty() && key.find(':') == std::string::npos;
        columns.push_back({bare ? key : key + ":" + column_type_name(type), type, column.native});
      }
    }
    width_ = columns.size();
    const auto write = format_ == TableFormat::kParquet ? write_parquet : write_json_lines;
    GRAFT_TRY_ASSIGN(writer_, format_ == TableFormat::kCsv ? write_csv(std::move(file), std::move(columns), formulas)
                                                           : write(std::move(file), std::move(columns)));
    return {};
  }

  Status write(const ExportedEntity& entity) {
    if (nodes_) row_ = {entity.id, names_};
    else row_ = {entity.id, entity.start, entity.end, names_};
    row_.resize(width_);
    for (const auto& [key, value] : entity.properties.as_map()) {
      const size_t place = properties_[key][type_of(value)].place;
      if (place == 0) return unsurveyed_entity();
      row_[place] = value;
    }
    return writer_->write(row_);
  }
  Status close() { return writer_->close(); }

 private:
  struct Column {
    bool native = true;
    size_t place = 0;  // 0: none
  };

  bool is_native(const Value& value) const {
    if (is_nested(value)) return false;
    if (format_ == TableFormat::kJsonLines) return is_native_to_json(value);
    return format_ == TableFormat::kParquet && is_native_to_parquet(value);
  }

  ColumnType type_of(const Value& value) const {
    const auto ambiguous = [](const Value& item) {
      return item.type() == ValueType::kString &&
             (item.as_string().empty() || item.as_string().find(kArrayDelimiter) != std::string_view::npos);
    };
    if (format_ == TableFormat::kCsv && value.type() == ValueType::kList && is_plain(value) &&
        std::ranges::any_of(value.as_list(), ambiguous))
      return {.form = ColumnType::Form::kJson};
    return column_type_of(value);
  }

  const bool nodes_;
  const TableFormat format_;
  std::map<std::string, std::map<ColumnType, Column>> properties_;
  Value names_;
  size_t width_ = 0;
  std::unique_ptr<TableWriter> writer_;
  std::vector<Value> row_;
};

// Unique also on a file system that ignores case.
std::string exported_file_stem(std::string stem, const std::vector<std::string>& names, std::set<std::string>* taken) {
  constexpr size_t kLongestStem = 100;
  for (const std::string& name : names)
    if (stem.size() + name.size() < kLongestStem) stem.append("-").append(name);
  std::ranges::replace_if(stem, [](unsigned char c) { return c < 0x80 && c != '-' && !absl::ascii_isalnum(c); }, '_');
  if (!taken->insert(absl::AsciiStrToLower(stem)).second)
    stem = *taken->insert(fmt::format("{}.{}", stem, taken->size())).first;
  return stem;
}

Result<uint64_t> export_entities(env::FileSystem& files, Client& client, const ExportOptions& options,
                                 graph::EntityKind kind, std::vector<ExportManifest::Table>* listed,
                                 Formulas* formulas) {
  const bool nodes = kind == graph::EntityKind::kNode;
  const std::string what = nodes ? "nodes" : "relationships";
  const TableFormat format = options.format == "csv"     ? TableFormat::kCsv
                             : options.format == "jsonl" ? TableFormat::kJsonLines
                                                         : TableFormat::kParquet;
  std::map<std::vector<std::string>, ExportedTable> tables;
  GRAFT_TRY(read_entities(client, kind, "columns of " + what, [&](const ExportedEntity& entity) {
    tables.try_emplace(entity.names, nodes, format).first->second.survey(entity);
    return Status();
  }));
  std::set<std::string> stems;
  for (auto& [names, table] : tables) {
    listed->push_back({exported_file_stem(what, names, &stems) + "." + options.extension(), names});
    GRAFT_TRY_ASSIGN(OutputFile file, OutputFile::create(files, options.directory + "/" + listed->back().file));
    GRAFT_TRY(table.open(std::move(file), names, formulas));
  }
  const auto write = [&](const ExportedEntity& entity) {
    const auto table = tables.find(entity.names);
    return table == tables.end() ? unsurveyed_entity() : table->second.write(entity);
  };
  GRAFT_TRY_ASSIGN(const uint64_t count, read_entities(client, kind, what, write));
  for (auto& [names, table] : tables) GRAFT_TRY(table.close());
  return count;
}

}  // namespace

Result<ExportCounts> export_tables(env::FileSystem& files, Client& client, const ExportOptions& options,
                                   ExportManifest manifest) {
  ExportCounts counts;
  Formulas formulas{.escape = options.spreadsheet};
  GRAFT_TRY_ASSIGN(counts.nodes,
                   export_entities(files, client, options, graph::EntityKind::kNode, &manifest.nodes, &formulas));
  GRAFT_TRY_ASSIGN(counts.relationships, export_entities(files, client, options, graph::EntityKind::kRelationship,
                                                         &manifest.relationships, &formulas));
  if (options.spreadsheet) return counts;  // its cells are not the graph's values, so it must not pass for a copy
  GRAFT_TRY(manifest.write(files, options.directory));
  if (formulas.count != 0)
    fmt::print(stderr, "Warning: a spreadsheet would run {} such as '{}'. For one, export with --spreadsheet.\n",
               counted(formulas.count, "formula"), escape_controls(formulas.first));
  return counts;
}

}  // namespace graft::tools
