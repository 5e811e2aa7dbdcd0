#include "tables/columns.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "graph/catalog/schema_check.h"
#include "tables/bad_input.h"
#include "tables/header_field.h"
#include "tables/progress.h"

namespace graft::tools {

using graph::ValueType;

namespace {

using ColumnRole = SourceColumn::Role;

// Prefixes of the vocabularies whose names, such as dc:date, are common as columns.
constexpr std::string_view kVocabularies[] = {"rdf",  "rdfs", "owl", "xsd", "xml",     "dc",  "dct",  "dcterms", "skos",
                                              "foaf", "prov", "og",  "dbo", "twitter", "wdt", "addr", "schema"};
constexpr size_t kMostDescribedColumns = 200;

bool is_identifying(std::optional<ColumnRole> role) {
  return role == ColumnRole::kId || role == ColumnRole::kStart || role == ColumnRole::kEnd;
}

// Whether the colon is part of a property's name, as in rdfs:label.
bool is_qualified_name(const HeaderField& field, const ImportSource& source) {
  if (field.name.empty() || source.header_kind == ImportSource::Header::kExported) return false;
  const bool csv = source.format == TableFormat::kCsv;
  const bool vocabulary = std::ranges::count(kVocabularies, field.name) != 0;
  const bool capitals = field.word == absl::AsciiStrToUpper(field.word);
  if (is_identifying(field.role)) return !capitals && field.space.empty() && (vocabulary || !csv);
  if (field.role) return source.plain && !capitals;
  if (!parse_column_type(field.word)) return !csv || vocabulary || field.word.starts_with("//");
  return source.plain && vocabulary && (field.word == "date" || field.word == "time" || field.word == "duration");
}

Status apply_column_options(const std::string& text, SourceColumn* column, ImportSource* source) {
  const std::map<std::string, std::string> options = absl::StrSplit(text, absl::ByAnyChar(",: '\""), absl::SkipEmpty());
  for (const auto& [key, value] : options) {
    const bool id = column->role == ColumnRole::kId && source->nodes();
    if (id && key == "label" && !value.empty()) source->names.push_back(value);
    else if (id && key == "id-type" && parse_column_type(value)) column->type = *parse_column_type(value);
    else if (!set_vector_option(key, value, &column->type))
      return bad_input("the header's option {{{}:{}}} is not supported: see docs/reference/import-formats.md", key,
                       value);
  }
  return {};
}

bool is_column_called(const std::string& text, const std::string& name) {
  return !name.empty() && (text == name || split_header_field(text).name == name);
}

// Skipping an object of JSON skips its members.
bool is_skipped_by(const std::string& text, const std::string& name, const ImportSource& source) {
  return is_column_called(text, name) || (source.format == TableFormat::kJsonLines && text.starts_with(name + '.'));
}

// The role that an option, or Neptune's name, gives a column.
std::optional<ColumnRole> given_role(const std::string& text, const ImportSource& source) {
  const auto called = [&](const std::string& name) { return is_column_called(text, name); };
  for (const std::string& name : source.skipped_columns)
    if (is_skipped_by(text, name, source)) return ColumnRole::kIgnore;
  const std::string& named = source.nodes() ? source.label_column : source.type_column;
  const bool has_type = !source.names.empty() && !source.names.front().empty();
  const bool of_neptune = text == "~label" && (source.nodes() || (!has_type && named.empty()));
  if (!of_neptune && !called(named)) return std::nullopt;
  return source.nodes() ? ColumnRole::kLabel : ColumnRole::kType;
}

// name, name:type, or name:ROLE(space){options}
Result<SourceColumn> parse_header_field(const std::string& text, ImportSource* source) {
  if (valid_utf8_bytes(text) != text.size())
    return bad_input("the column name '{}' is not UTF-8: {}", excerpt(text), kEncodingAdvice);
  if (text.empty()) return SourceColumn{ColumnRole::kIgnore};
  if (const auto role = given_role(text, *source)) return SourceColumn{*role, text};
  const bool of_neptune = source->header.front().starts_with('~');
  const HeaderField field = split_header_field(of_neptune ? absl::StrReplaceAll(text, {{"(set)[]", "[]"}}) : text,
                                               source->header_kind == ImportSource::Header::kExported);
  // Neptune's Date may have a time: the values tell.
  if (of_neptune && field.word == "Date") return SourceColumn{.name = field.name};
  if (!field.has_colon || is_qualified_name(field, *source)) return SourceColumn{.name = text};
  SourceColumn column{field.role.value_or(ColumnRole::kProperty), field.name, field.space};
  if (!field.role) {
    const std::optional<ColumnType> type = parse_column_type(field.word);
    if (!type)
      return bad_input(
          "column '{0}' has the unknown type '{1}': see docs/reference/import-formats.md, or write '{0}:string'",
          excerpt(text), excerpt(field.word));
    column.type = *type;
  }
  if (column.is_end()) column.name.clear();
  if (source->integer_ids && (column.role == ColumnRole::kId || column.is_end())) column.type = {ValueType::kInteger};
  GRAFT_TRY(apply_column_options(field.options, &column, source));
  return column;
}

// Texts in a first column without a name are the names of R's rows. Numbers are pandas' index, which must not pass for
// an id. TypeGuess leaves them out if they only count the rows.
void name_first_column(ImportSource* source) {
  if (!source->header.front().empty()) return;
  const auto is_taken = [&](const std::string& name) {
    return std::ranges::any_of(source->columns,
                               [&](const SourceColumn& column) { return absl::AsciiStrToLower(column.name) == name; });
  };
  const bool are_numbers = std::ranges::all_of(source->sample.columns.front(), [](const std::string& text) {
    return canonical_integer(without_blanks(text)).has_value();
  });
  std::string name = !are_numbers && source->nodes() && source->plain && !is_taken("id") ? "id" : "index";
  while (is_taken(name)) name += '_';
  source->columns.front() = {.name = name};
}

// Nodes and relationships share one table there.
bool is_whole_graph_of_apoc(const std::vector<std::string>& header) {
  return std::ranges::all_of(std::array{"_id", "_labels", "_start", "_end", "_type"},
                             [&](const char* name) { return std::ranges::count(header, name) != 0; });
}

// Source: APOC's manual, apoc.export.csv.all with bulkImport.
bool is_bulk_import_of_apoc(const ImportSource& source) {
  const std::vector<std::string>& header = source.header;
  if (source.format != TableFormat::kCsv || source.header_kind != ImportSource::Header::kInFile) return false;
  if (source.nodes()) return header.front() == ":ID" && header.back() == ":LABEL";
  return header.size() >= 3 && header[0] == ":START_ID" && header[1] == ":END_ID" && header[2] == ":TYPE";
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

Status check_source_columns(const ImportSource& source) {
  const auto count = [&](ColumnRole role) { return std::ranges::count(source.columns, role, &SourceColumn::role); };
  if (source.nodes()) {
    if (count(ColumnRole::kStart) + count(ColumnRole::kEnd) + count(ColumnRole::kType) != 0)
      return bad_input("these are the columns of relationships: give the file with --relationships");
    if (count(ColumnRole::kId) > 1) return bad_input("only one column can be the id: join the parts into one");
  } else {
    const bool may_have_ids = source.header_kind == ImportSource::Header::kExported;
    if ((count(ColumnRole::kId) != 0 && !may_have_ids) || count(ColumnRole::kLabel) != 0)
      return bad_input("these are the columns of nodes: give the file with --nodes");
    if (count(ColumnRole::kStart) != 1 || count(ColumnRole::kEnd) != 1)
      return bad_input(
          "relationships need one column for the start and one for the end: check the header, --ends, --delimiter and "
          "--skip-lines. The columns are '{}'",
          abbreviated(absl::StrJoin(source.header, "', '"), 500));
    if (count(ColumnRole::kType) == 0 && source.names.empty())
      return bad_input(
          "the relationships have no type: write --relationships TYPE=FILE, or name its column with --type-column");
  }
  std::set<std::pair<std::string, ColumnType>> seen;
  for (const SourceColumn& column : source.columns)
    if (column.stored() && !seen.emplace(column.name, column.type).second)
      return bad_input("two columns are called '{}': rename one", column.name);
  return {};
}

Status columns_from_header(ImportSource* source) {
  if (is_whole_graph_of_apoc(source->header))
    return bad_input("this is APOC's one table of nodes and relationships: give it with --from");
  source->plain = std::ranges::none_of(source->header, [&](const std::string& text) {
    const HeaderField field = split_header_field(text);
    return is_identifying(field.role) && !is_qualified_name(field, *source);
  });
  source->of_apoc = is_bulk_import_of_apoc(*source);
  // A writer that quotes every field has no other way to leave one out.
  if (source->of_apoc && source->sample.all_quoted) source->ignore_empty_strings = true;
  source->columns.clear();
  for (const std::string& field : source->header) {
    GRAFT_TRY_ASSIGN(source->columns.emplace_back(), parse_header_field(field, source));
  }
  name_first_column(source);
  if (source->header_kind != ImportSource::Header::kExported) return {};
  for (size_t i = 0; i < source->columns.size(); ++i) {
    SourceColumn& column = source->columns[i];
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

Status check_named_columns(const std::vector<ImportSource>& sources) {
  if (sources.empty()) return {};
  const auto check = [&](const char* option, const std::string& name, std::optional<bool> nodes) -> Status {
    for (const ImportSource& source : sources)
      for (const std::string& text : source.header)
        if (nodes ? *nodes == source.nodes() && is_column_called(text, name) : is_skipped_by(text, name, source))
          return {};
    return name.empty() ? Status() : bad_input("{}: none of the files has a column '{}'", option, name);
  };
  const ImportSource& options = sources.front();  // all have the same
  for (const std::string& name : options.skipped_columns) GRAFT_TRY(check("--skip-column", name, std::nullopt));
  GRAFT_TRY(check("--label-column", options.label_column, true));
  return check("--type-column", options.type_column, false);
}

std::string describe_columns(const ImportSource& source) {
  const std::vector<SourceReference>& references = source.mapping.references;
  std::string text;
  for (size_t i = 0; i < std::min(source.columns.size(), kMostDescribedColumns); ++i) {
    const SourceColumn& column = source.columns[i];
    const auto has_column = [&](const SourceReference& end) { return std::ranges::count(end.columns, i) != 0; };
    if (!column.stored() && std::ranges::any_of(references, has_column)) continue;
    if (!text.empty()) text += ", ";
    if (column.is_end()) {
      text +=
          fmt::format("{}:{}({})", source.plain ? source.header[i] : split_header_field(source.header[i]).name,
                      role_word(column.role), references.at(column.role == ColumnRole::kStart ? 0 : 1).parent_title);
      continue;
    }
    text += column.name;
    if (column.role != ColumnRole::kProperty) text.append(":").append(role_word(column.role));
    if (!column.space.empty()) text += fmt::format("({})", column.space);
    if (!column.stored() || !column.type.declared()) continue;
    const std::string type = column_type_name(column.type);
    text += column.role == ColumnRole::kId ? fmt::format("{{id-type:{}}}", type) : fmt::format(":{}", type);
  }
  if (source.columns.size() > kMostDescribedColumns)
    text += fmt::format(" and {} more", source.columns.size() - kMostDescribedColumns);
  for (const SourceReference& reference : references) {
    if (reference.columns.empty()) continue;
    const bool is_start = source.nodes() ? reference.reverse : &reference == &references.front();
    const auto append_name = [&](std::string* out, size_t place) { *out += source.header[place]; };
    text += fmt::format("{}{}:{}({})", text.empty() ? "" : ", ", absl::StrJoin(reference.columns, "+", append_name),
                        role_word(is_start ? ColumnRole::kStart : ColumnRole::kEnd), reference.parent_title);
  }
  if (source.text.blank_runs) text += ", divided by blanks";
  else if (source.format == TableFormat::kCsv && source.text.delimiter != ",")
    text += fmt::format(", with the delimiter '{}'", source.text.delimiter);
  if (source.text.comment_lines != 0) text += ", after " + counted(source.text.comment_lines, "comment line");
  return text;
}

}  // namespace graft::tools
