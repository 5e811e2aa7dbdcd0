#include "tools/import/columns.h"

#include <absl/strings/match.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <map>
#include <set>

#include "env/printable.h"
#include "graph/catalog/schema_check.h"
#include "server/bolt/packstream.h"
#include "tools/formats/bad_input.h"
#include "tools/formats/export_manifest.h"

namespace graft::tools {

using graph::ValueType;

namespace {

using ColumnRole = SourceColumn::Role;

constexpr std::pair<const char*, ColumnRole> kColumnRoles[] = {
    {"ID", ColumnRole::kId},       {"START_ID", ColumnRole::kStart}, {"END_ID", ColumnRole::kEnd},
    {"LABEL", ColumnRole::kLabel}, {"TYPE", ColumnRole::kType},      {"IGNORE", ColumnRole::kIgnore}};
constexpr std::pair<const char*, const char*> kEndColumnNames[] = {
    {"from", "to"},       {"source", "target"},  {"src", "dst"}, {"from_id", "to_id"}, {"source_id", "target_id"},
    {"src_id", "dst_id"}, {"start_id", "end_id"}};

// Removes "(...)" or "{...}" from the end of *text and returns what it encloses.
std::string take_enclosed(std::string* text, char open, char close) {
  const size_t at = text->rfind(open);
  if (!text->ends_with(close) || at == std::string::npos) return "";
  std::string inner = text->substr(at + 1, text->size() - at - 2);
  text->erase(at);
  return inner;
}

Status apply_column_options(const std::string& text, SourceColumn* column, ImportSource* source) {
  const std::map<std::string, std::string> options = absl::StrSplit(text, absl::ByAnyChar(",: '\""), absl::SkipEmpty());
  for (const auto& [key, value] : options) {
    const bool id = column->role == ColumnRole::kId && source->nodes();
    if (id && key == "label" && !value.empty()) source->names.push_back(value);
    else if (id && key == "id-type" && parse_column_type(value)) column->type = *parse_column_type(value);
    else if (!set_vector_option(key, value, &column->type))
      return bad_input("the header's option {{{}:{}}} is not supported: see docs/import.md", key, value);
  }
  return {};
}

// name, name:type, or name:ROLE(space){options}
Result<SourceColumn> parse_header_field(const std::string& field, ImportSource* source) {
  if (!server::is_valid_utf8(field))
    return bad_input("the column name '{}' is not UTF-8: save the file as UTF-8", env::printable(field, 80));
  if (field.empty()) return SourceColumn{ColumnRole::kIgnore};
  std::string rest = field;
  const std::string options = take_enclosed(&rest, '{', '}'), space = take_enclosed(&rest, '(', ')');
  const size_t colon = rest.rfind(':');
  if (colon == std::string::npos) return SourceColumn{.name = field};
  SourceColumn column{.name = rest.substr(0, colon), .space = space};
  const std::string word = rest.substr(colon + 1);
  for (const auto& [name, role] : kColumnRoles)
    if (absl::EqualsIgnoreCase(word, name)) column.role = role;
  if (column.role == ColumnRole::kProperty) {
    const std::optional<ColumnType> type = parse_column_type(word);
    if (!type && source->format != TableFormat::kCsv) return SourceColumn{.name = field};
    if (!type)
      return bad_input("column '{0}' has the unknown type '{1}': see docs/import.md, or write '{0}:string'", field,
                       word);
    column.type = *type;
  }
  if (column.is_end()) column.name.clear();
  if (source->integer_ids && (column.role == ColumnRole::kId || column.is_end())) column.type = {ValueType::kInteger};
  GRAFT_TRY(apply_column_options(options, &column, source));
  return column;
}

// The first property, or the first of that name.
SourceColumn* find_plain_column(ImportSource* source, const char* name = nullptr) {
  for (SourceColumn& column : source->columns)
    if (column.role == ColumnRole::kProperty && (name == nullptr || absl::EqualsIgnoreCase(column.name, name)))
      return &column;
  return nullptr;
}

// LABEL or LABEL.PROPERTY
void set_end_space(const std::string& where, SourceColumn* end) {
  const size_t dot = where.find('.');
  end->space = where.substr(0, dot);
  end->name = dot == std::string::npos ? "" : where.substr(dot + 1);
}

void infer_id_column(ImportSource* source, bool needs_ids) {
  SourceColumn* id = find_plain_column(source, "id");
  if (id == nullptr && needs_ids) id = find_plain_column(source);
  if (id == nullptr) return;
  id->role = ColumnRole::kId;
  if (!source->names.empty()) id->space = source->names.front();
}

void infer_end_columns(ImportSource* source) {
  std::pair<const char*, const char*> names{};
  for (const auto& known : kEndColumnNames)
    if (find_plain_column(source, known.first) != nullptr && find_plain_column(source, known.second) != nullptr)
      names = known;
  for (const auto& [role, name] : {std::pair(ColumnRole::kStart, names.first), {ColumnRole::kEnd, names.second}}) {
    SourceColumn* end = find_plain_column(source, name);
    if (end == nullptr) return;
    end->role = role;
    set_end_space(end->name.find('.') == std::string::npos ? "" : end->name, end);
  }
}

Status check_source_columns(const ImportSource& source) {
  const auto count = [&](ColumnRole role) { return std::ranges::count(source.columns, role, &SourceColumn::role); };
  if (source.nodes()) {
    if (count(ColumnRole::kStart) + count(ColumnRole::kEnd) + count(ColumnRole::kType) != 0)
      return bad_input("these are the columns of relationships: give the file with --relationships");
    if (count(ColumnRole::kId) > 1) return bad_input("only one column can be the id: join the parts into one");
  } else {
    if (count(ColumnRole::kId) + count(ColumnRole::kLabel) != 0)
      return bad_input("these are the columns of nodes: give the file with --nodes");
    if (count(ColumnRole::kStart) != 1 || count(ColumnRole::kEnd) != 1)
      return bad_input(
          "relationships need one column for the start and one for the end: check the header and --delimiter");
    if (count(ColumnRole::kType) == 0 && source.names.empty())
      return bad_input("the relationships have no type: write --relationships TYPE=FILE, or add a column :TYPE");
  }
  std::set<std::pair<std::string, ColumnType>> seen;
  for (const SourceColumn& column : source.columns)
    if (column.stored() && !seen.emplace(column.name, column.type).second)
      return bad_input("two columns are called '{}': rename one", column.name);
  return {};
}

ColumnType type_of_schema_field(const graph::SchemaField& field) {
  if (field.type.starts_with("INT")) return {ValueType::kInteger};
  if (field.type == "BOOL") return {ValueType::kBoolean};
  if (graph::is_shape_type(field.type)) return {ValueType::kString};
  if (field.type == "BLOB") return {ValueType::kBytes};
  if (field.type == "DATETIME") return {ValueType::kLocalDateTime};
  if (field.type == "FLOAT_VECTOR") return {ValueType::kFloat, ColumnType::Form::kList};
  return parse_column_type(field.type).value_or(ColumnType{});
}

Result<const graph::LabelSchema*> find_label_schema(const graph::Catalog& catalog, graph::EntityKind entity,
                                                    const std::string& name) {
  const bool node = entity == graph::EntityKind::kNode;
  const auto token = node ? catalog.label(name) : catalog.type(name);
  const graph::LabelSchema* schema = token ? catalog.schema(entity, *token) : nullptr;
  if (schema == nullptr) return bad_input("\"schema\" has no {} label '{}'", node ? "VERTEX" : "EDGE", name);
  return schema;
}

Result<SourceColumn> schema_field_column(const graph::LabelSchema& schema, const std::string& label,
                                         const std::string& name) {
  const auto field = std::ranges::find(schema.fields, name, &graph::SchemaField::name);
  if (field == schema.fields.end())
    return bad_input("'{}' has no property '{}': add it to \"schema\", or write SKIP in \"columns\"", label, name);
  return SourceColumn{name == schema.primary ? ColumnRole::kId : ColumnRole::kProperty, name, label,
                      type_of_schema_field(*field), *field};
}

}  // namespace

Status columns_from_header(ImportSource* source, bool needs_ids) {
  if (source->header_kind == ImportSource::Header::kNone && source->format == TableFormat::kCsv)
    for (size_t i = 0; i < source->header.size(); ++i)
      source->header[i] = i == 0 ? "id" : fmt::format("column{}", i + 1);
  if (canonical_integer(source->header.front()) && source->format == TableFormat::kCsv)
    return bad_input("the first row begins with a number, not a name: add a header, or give --no-header");
  for (const std::string& field : source->header) {
    GRAFT_TRY_ASSIGN(source->columns.emplace_back(), parse_header_field(field, source));
  }
  source->plain =
      std::ranges::none_of(source->columns, [](const auto& c) { return c.role == ColumnRole::kId || c.is_end(); });
  if (source->plain && source->nodes()) infer_id_column(source, needs_ids);
  if (source->plain && !source->nodes()) infer_end_columns(source);
  GRAFT_TRY(check_source_columns(*source));
  for (size_t i = 0; i < source->columns.size(); ++i) {
    SourceColumn& column = source->columns[i];
    const std::string& where = column.role == ColumnRole::kStart ? source->start : source->end;
    if (column.is_end() && !where.empty()) set_end_space(where, &column);
    if (source->header_kind != ImportSource::Header::kExported) continue;
    // The manifest has the names, also those with an array delimiter in them.
    if (column.role == ColumnRole::kLabel || column.role == ColumnRole::kType) column.role = ColumnRole::kIgnore;
    if (source->header[i] == kRelationshipIdColumn) column = {.role = ColumnRole::kId, .type = {ValueType::kInteger}};
  }
  return {};
}

Status columns_from_schema(ImportSource* source, const graph::Catalog& catalog) {
  const std::string& label = source->names.front();
  GRAFT_TRY_ASSIGN(const graph::LabelSchema* schema, find_label_schema(catalog, source->entity, label));
  for (const std::string& name : source->header) {
    SourceColumn& column = source->columns.emplace_back(SourceColumn{ColumnRole::kIgnore});
    if (!source->nodes() && (name == "SRC_ID" || name == "DST_ID")) {
      const std::string& end = name == "SRC_ID" ? source->start : source->end;
      GRAFT_TRY_ASSIGN(const graph::LabelSchema* node, find_label_schema(catalog, graph::EntityKind::kNode, end));
      GRAFT_TRY_ASSIGN(column, schema_field_column(*node, end, node->primary));
      column.role = name == "SRC_ID" ? ColumnRole::kStart : ColumnRole::kEnd;
    } else if (name != "SKIP") {
      GRAFT_TRY_ASSIGN(column, schema_field_column(*schema, label, name));
    }
  }
  for (const graph::SchemaField& field : schema->fields)
    if (!field.optional && std::ranges::count(source->header, field.name) == 0)
      return bad_input("\"columns\" lacks the property '{}', which is not optional", field.name);
  if (!schema->end_labels.empty() && std::ranges::count(schema->end_labels, std::pair(source->start, source->end)) == 0)
    return bad_input("the \"constraints\" of '{}' do not allow it from '{}' to '{}'", label, source->start,
                     source->end);
  return check_source_columns(*source);
}

std::string describe_columns(const ImportSource& source) {
  std::string text;
  for (const SourceColumn& column : source.columns) {
    text.append(text.empty() ? "" : ", ").append(column.stored() ? column.name : "");
    for (const auto& [name, role] : kColumnRoles)
      if (column.role == role) text.append(":").append(name);
    if (!column.space.empty()) text += fmt::format("({})", column.space);
    if (!column.stored() || !column.type.declared()) continue;
    const std::string type = column_type_name(column.type);
    text += column.role == ColumnRole::kId ? fmt::format("{{id-type:{}}}", type) : fmt::format(":{}", type);
  }
  return text;
}

}  // namespace graft::tools
