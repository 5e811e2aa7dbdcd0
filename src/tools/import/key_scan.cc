#include "tools/import/key_scan.h"

#include "tables/in_memory.h"
#include "tables/row_keys.h"
#include "tools/import/importer.h"

namespace graft::tools {
namespace {

using UseRowKeys = std::function<void(const graph::List&)>;

// The import itself reports malformed rows.
Status scan_references(env::FileSystem& files, ImportSource& source, const UseRowKeys& use) {
  AtOnceRunner runner;
  SourceReader reader(files, runner, [](const std::string&) {}, true, open_typed_table);
  source.text.nulls.emplace_back("\\N");
  const auto parse = [&](std::unique_ptr<TableBlock> block) {
    graph::List values;
    for (TableRow row; block->next(&row); values.clear()) {
      if (!RowParser::check_shape(row, source.columns.size()).ok()) continue;
      append_row_keys(source, row, &values);
      use(values);
    }
    return true;
  };
  for (const std::string& path : source.paths)
    GRAFT_TRY(reader.read(source, path, "keys of " + path, parse, [](bool) { return Status(); }));
  return {};
}

// With a parent, a database compares the key by its own rules.
Status scan_table(env::FileSystem& files, const TableSet& tables, const std::string& table,
                  const std::vector<ForeignKey>& keys, const UseRowKeys& use) {
  if (keys.empty()) return {};
  MappedTable mapped{.table = table};
  Mapping parents;
  for (const ForeignKey& key : keys) {
    if (key.parent.empty()) continue;
    mapped.foreign_keys.push_back({key});
    parents.tables.push_back({.table = key.parent});
  }
  for (ImportSource& source : tables.sources(table)) {
    bool is_complete = true;
    for (const ForeignKey& key : keys) {
      std::vector<size_t>& places = source.mapping.references.emplace_back().columns;
      for (const std::string& name : key.columns) {
        places.push_back(std::ranges::find(source.columns, name, &SourceColumn::name) - source.columns.begin());
        is_complete = is_complete && places.back() < source.columns.size();
      }
    }
    if (!is_complete) continue;  // the import reports a part that lacks a key's column
    for (SourceColumn& column : source.columns) column.role = SourceColumn::Role::kIgnore;
    GRAFT_TRY(tables.prepare(parents, mapped, &source));
    GRAFT_TRY(scan_references(files, source, use));
  }
  return {};
}

}  // namespace

void KeyValues::add(const graph::Value& key, graph::NodeId row) {
  if (key.is_null()) facts.has_null = true;
  if (key.is_null() || facts.repeats) return;
  const graph::NodeId other = key.type() == graph::ValueType::kList ? row + 1 : rows.find(key);
  facts.repeats = other != graph::kNoId && other != row;
  if (facts.repeats) rows = {};
  else rows.set(key, row);
}

void KeyValues::look_up(const graph::Value& reference, LinkCounts* counts) const {
  if (reference.type() == graph::ValueType::kList) {
    for (const graph::Value& item : reference.items()) look_up(item, counts);
    if (reference.list_size() == 0) counts->has_null = true;
  } else if (reference.is_null()) {
    counts->has_null = true;
  } else {
    ++counts->values;
    if (rows.find(reference) != graph::kNoId) ++counts->found;
    if (reference.type() != graph::ValueType::kInteger) counts->has_text = true;
  }
}

Status scan_columns(env::FileSystem& files, ImportSource source, const std::vector<size_t>& places,
                    const UseRowKeys& use) {
  source.mapping = {};
  for (const size_t place : places) source.mapping.references.push_back({.columns = {place}});
  return scan_references(files, source, use);
}

Status survey_tables(env::FileSystem& files, const TableSet& tables, LinkSurvey* survey) {
  std::map<LinkSurvey::Key, KeyValues> values;
  for (const SurveyedLink& link : survey->links) survey->keys[link.parent_key()];
  for (const RelationalTable& table : tables.schema().tables) {
    std::vector<ForeignKey> keys;
    std::vector<KeyValues*> own;
    for (const auto& [key, facts] : survey->keys) {
      if (key.first != table.name) continue;
      keys.push_back({key.second});
      own.push_back(&values[key]);
    }
    graph::NodeId row = 0;
    GRAFT_TRY(scan_table(files, tables, table.name, keys, [&](const graph::List& fields) {
      for (size_t i = 0; i < own.size(); ++i) own[i]->add(fields[i], row);
      ++row;
    }));
  }
  for (auto& [key, facts] : survey->keys) facts = values[key].facts;
  for (const RelationalTable& table : tables.schema().tables) {
    std::vector<ForeignKey> keys;
    std::vector<std::pair<const KeyValues*, LinkCounts*>> links;
    for (SurveyedLink& link : survey->links) {
      if (link.table != table.name || values[link.parent_key()].facts.repeats) continue;
      keys.push_back(link.key);
      links.emplace_back(&values[link.parent_key()], &link.counts);
    }
    GRAFT_TRY(scan_table(files, tables, table.name, keys, [&](const graph::List& fields) {
      for (size_t i = 0; i < links.size(); ++i) links[i].first->look_up(fields[i], links[i].second);
    }));
  }
  return {};
}

}  // namespace graft::tools
