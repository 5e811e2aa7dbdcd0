// The columns are _id, _labels, the nodes' properties, _start, _end, _type and the relationships' properties. With
// useTypes, names such as km:long declare all types but string, and for a list the type of its elements.

#include <absl/strings/str_split.h>

#include <algorithm>

#include "tables/bad_input.h"
#include "tables/bracketed_list.h"
#include "tools/formats/graph_source.h"
#include "tools/formats/table_files.h"

namespace graft::tools {
namespace {

class ApocTableSource final : public GraphSource {
 public:
  ApocTableSource(env::FileSystem& files, std::string path, std::string encoding)
      : files_(files), path_(std::move(path)), encoding_(std::move(encoding)) {}

  Status read(const Visit& visit) override {
    TextOptions options{.encoding = encoding_};
    GRAFT_TRY_ASSIGN(const auto reader, read_csv(files_, path_, &options));
    GRAFT_TRY(find_columns(reader->header()));
    reader->skip_header();
    for (;;) {
      GRAFT_TRY_ASSIGN(const auto block, reader->next());
      if (block == nullptr) return {};
      for (TableRow row; block->next(&row);) {
        GraphRecord record{.line = row.line, .problem = row.problem};
        if (const Status filled = row.problem.empty() ? fill(row, &record) : Status(); !filled.ok())
          record.problem = filled.error().message;
        GRAFT_TRY(visit(record));
      }
    }
  }

 private:
  static constexpr size_t kNodeColumns = 2, kRelationshipColumns = 3;  // before the properties
  struct Column {
    std::string name;
    ColumnType type;
  };

  Status find_columns(const std::vector<std::string>& header) {
    typed_ = !header.empty() && header[0] == "_id:id";
    start_ = static_cast<size_t>(std::ranges::find(header, typed_ ? "_start:id" : "_start") - header.begin());
    if (start_ < kNodeColumns || start_ + kRelationshipColumns > header.size())
      return bad_input("{} lacks APOC's columns _id, _labels, _start, _end and _type", path_);
    columns_.clear();
    for (const std::string& name : header) {
      if (valid_utf8_bytes(name) != name.size()) return bad_input("{}: the header is not UTF-8", path_);
      const size_t colon = name.rfind(':');
      const auto type = typed_ && colon != name.npos ? parse_column_type(name.substr(colon + 1)) : std::nullopt;
      columns_.push_back(type ? Column{name.substr(0, colon), *type} : Column{name, {}});
    }
    return {};
  }

  Status fill(const TableRow& row, GraphRecord* record) const {
    const std::vector<std::string_view>& fields = row.texts;
    if (fields.size() != columns_.size())
      return bad_input("the row has {} fields instead of {}", fields.size(), columns_.size());
    const bool node = !fields[0].empty();
    if (node) {
      record->id = graph::Value::string(fields[0]);
      record->names = absl::StrSplit(std::string(fields[1]), ':', absl::SkipEmpty());
    } else {
      record->entity = graph::EntityKind::kRelationship;
      record->start = graph::Value::string(fields[start_]);
      record->end = graph::Value::string(fields[start_ + 1]);
      record->names = {std::string(fields[start_ + 2])};
    }
    for (size_t i = node ? kNodeColumns : start_ + kRelationshipColumns; i < (node ? start_ : fields.size()); ++i)
      if (!fields[i].empty()) GRAFT_TRY(add_property(columns_[i], fields[i], record));
    return {};
  }

  Status add_property(const Column& column, std::string_view text, GraphRecord* record) const {
    if (!typed_) {
      record->texts.push_back({column.name, std::string(text)});
      return {};
    }
    ColumnType type = column.type;
    const auto items = text[0] == '[' ? split_bracketed_list(text) : std::nullopt;
    if (items && (type.declared() || std::ranges::all_of(*items, &ListItem::quoted)))
      type.form = ColumnType::Form::kBracketed;
    Result<graph::Value> value = parse_field(text, type, kArrayDelimiter);
    if (!value.ok()) return bad_input("column '{}': {}", column.name, value.error().message);
    record->properties.emplace_back(column.name, *std::move(value));
    return {};
  }

  env::FileSystem& files_;
  const std::string path_, encoding_;
  std::vector<Column> columns_;
  size_t start_ = 0;  // the place of _start
  bool typed_ = false;
};

}  // namespace

std::unique_ptr<GraphSource> apoc_table_source(env::FileSystem& files, const std::string& path,
                                               const std::string& encoding) {
  return std::make_unique<ApocTableSource>(files, path, encoding);
}

}  // namespace graft::tools
