// Reads the output of Kuzu's EXPORT DATABASE. schema.cypher defines the tables, and copy.cypher names each table's
// file.

#include <absl/strings/ascii.h>
#include <re2/re2.h>

#include <algorithm>
#include <charconv>

#include "graph/value/cypher_text.h"
#include "tables/bad_input.h"
#include "tables/column_survey.h"
#include "tools/formats/cypher_script.h"
#include "tools/formats/table_files.h"
#include "tools/import/plan.h"

namespace graft::tools {

using graph::Value;
using graph::ValueType;

namespace {

struct KuzuTable {
  bool nodes = false;
  std::vector<std::pair<std::string, std::string>> columns;  // name and type
  // If a table has several pairs of ends, the last pair is kept.
  std::string key, from, to;
};
using KuzuTables = std::map<std::string, KuzuTable>;

// {0} in the pattern stands for a name.
std::string kuzu_pattern(const char* pattern) {
  return "(?is)" + fmt::format(fmt::runtime(pattern), kCypherNamePattern);
}

Result<std::vector<std::string>> kuzu_statements(env::FileSystem& files, const std::string& path) {
  GRAFT_TRY_ASSIGN(TextStream in, TextStream::open(files, path, {}));
  for (std::vector<std::string> statements;;) {
    GRAFT_TRY_ASSIGN(ScriptStatement statement, next_statement(in));
    if (statement.text.empty()) return statements;
    statements.push_back(std::move(statement.text));
  }
}

void add_kuzu_table(const std::string& statement, KuzuTables* tables) {
  static const RE2 kTable(kuzu_pattern(R"(CREATE\s+(NODE|REL)\s+TABLE\s+(?:GROUP\s+)?({0})\s*\((.*)\))"));
  static const RE2 kKey(kuzu_pattern(R"(PRIMARY\s+KEY\s*\(\s*({0})\s*\))"));
  static const RE2 kEnds(kuzu_pattern(R"(FROM\s+({0})\s+TO\s+({0}))"));
  static const RE2 kColumn(kuzu_pattern(R"(({0})\s+(.*?)(?:\s+DEFAULT\s.*)?)"));
  std::string kind, name, body;
  if (!RE2::FullMatch(statement, kTable, &kind, &name, &body)) return;  // a sequence or a macro
  KuzuTable& table = (*tables)[without_backticks(name)];
  table.nodes = absl::AsciiStrToUpper(kind) == "NODE";
  for (const std::string& part : split_at_commas(body)) {
    std::string first, second;
    if (RE2::FullMatch(part, kKey, &first)) {
      table.key = without_backticks(first);
    } else if (RE2::FullMatch(part, kEnds, &first, &second)) {
      table.from = without_backticks(first);
      table.to = without_backticks(second);
    } else if (RE2::FullMatch(part, kColumn, &first, &second)) {
      table.columns.emplace_back(without_backticks(first), absl::AsciiStrToUpper(second));
    }
  }
}

// Parses a blob such as \xAAb.
Result<Value> parse_kuzu_blob(std::string_view text) {
  std::string bytes;
  while (!text.empty()) {
    auto byte = static_cast<uint8_t>(text[0]);
    const bool escape = text.starts_with("\\x") && text.size() >= 4 &&
                        std::from_chars(text.data() + 2, text.data() + 4, byte, 16).ptr == text.data() + 4;
    bytes.push_back(static_cast<char>(byte));
    text.remove_prefix(escape ? 4 : 1);
  }
  return Value::bytes(bytes);
}

// Parses an interval such as "1 year 2 days 03:00:00".
Result<Value> parse_kuzu_interval(std::string_view text) {
  static const RE2 kInterval(
      R"((?:(-?\d+) years? ?)?(?:(-?\d+) months? ?)?(?:(-?\d+) days? ?)?(?:(-?)(\d+):(\d+):([\d.]+))?)");
  std::string years, months, days, sign, hours, minutes, seconds;
  if (!RE2::FullMatch(std::string(text), kInterval, &years, &months, &days, &sign, &hours, &minutes, &seconds))
    return bad_input("'{}' is not an interval", excerpt(text));
  const auto part = [](const std::string& number, const char* unit) { return number.empty() ? "" : number + unit; };
  const std::string time = hours.empty() ? "" : fmt::format("T{0}{1}H{0}{2}M{0}{3}S", sign, hours, minutes, seconds);
  return parse_field("P" + part(years, "Y") + part(months, "M") + part(days, "D") + time, {ValueType::kDuration},
                     kArrayDelimiter);
}

// Kuzu writes a list of strings without quotes: [a b,it's]
Result<Value> parse_kuzu_strings(std::string_view text) {
  if (!text.starts_with('[') || !text.ends_with(']')) return bad_input("'{}' is not a list", excerpt(text));
  return parse_field(text.substr(1, text.size() - 2), {ValueType::kString, ColumnType::Form::kList}, ',');
}

Result<Value> parse_kuzu_decimal(std::string_view text) {
  if (!float_keeps_digits(text))
    return bad_input("a float does not keep the digits of {}: give --decimals text or --decimals float", excerpt(text));
  return parse_field(text, {ValueType::kFloat}, kArrayDelimiter);
}

// How CSV spells the type. Returns a warning, or nothing.
std::string read_as_kuzu_type(const std::string& type, SourceColumn* column) {
  static const RE2 kType(R"(([A-Z_]+)\d*(?:\([\d, ]*\))?(\[\d*\])?)");
  static const std::map<std::string, ValueType> kTypes = {{"INT", ValueType::kInteger},
                                                          {"UINT", ValueType::kInteger},
                                                          {"SERIAL", ValueType::kInteger},
                                                          {"DOUBLE", ValueType::kFloat},
                                                          {"FLOAT", ValueType::kFloat},
                                                          {"DECIMAL", ValueType::kFloat},
                                                          {"BOOL", ValueType::kBoolean},
                                                          {"STRING", ValueType::kString},
                                                          {"UUID", ValueType::kString},
                                                          {"DATE", ValueType::kDate},
                                                          {"TIMESTAMP_TZ", ValueType::kDateTime},
                                                          {"TIMESTAMP", ValueType::kLocalDateTime},
                                                          {"TIMESTAMP_NS", ValueType::kLocalDateTime},
                                                          {"TIMESTAMP_MS", ValueType::kLocalDateTime},
                                                          {"TIMESTAMP_SEC", ValueType::kLocalDateTime}};
  std::string name, list;
  if (type == "BLOB" || type == "INTERVAL") {
    column->parse = type == "BLOB" ? parse_kuzu_blob : parse_kuzu_interval;
    return "";
  }
  if (!RE2::FullMatch(type, kType, &name, &list) || !kTypes.contains(name))
    return fmt::format("is read as strings, since a property cannot be a {}", type);
  column->type = {kTypes.at(name), list.empty() ? ColumnType::Form::kSingle : ColumnType::Form::kBracketed};
  if (name != "STRING" || list.empty()) return "";
  column->parse = parse_kuzu_strings;
  return "has lists of strings, which are split at every comma. If a string has one, export as Parquet";
}

// The value of NAME='VALUE' or NAME=VALUE. Some versions write delim=delim='|'.
std::string kuzu_option(const std::string& options, const std::string& name) {
  std::string quoted, bare;
  RE2::PartialMatch(options, "(?i)\\b(?:" + name + R"(\s*=\s*)+(?:'([^']*)'|(\w+)))", &quoted, &bare);
  return quoted + bare;
}

Status add_kuzu_columns(const KuzuTable& table, const std::vector<std::string>& names, ImportSource* source,
                        ImportPlan* plan) {
  for (const std::string& quoted : names) {
    const std::string name = without_backticks(quoted);
    const auto declared = std::ranges::find_if(table.columns, [&](const auto& column) { return column.first == name; });
    if (declared == table.columns.end())
      return bad_input("schema.cypher has no column '{}' of {}", name, source->names[0]);
    source->header.push_back(name);
    SourceColumn& column = source->columns.emplace_back(SourceColumn{.name = name, .space = source->names[0]});
    if (table.nodes && name == table.key) column.role = SourceColumn::Role::kId;
    else if (source->skips(name)) column.role = SourceColumn::Role::kIgnore;
    if (source->format != TableFormat::kCsv || !column.stored()) continue;
    if (const std::string warning = read_as_kuzu_type(declared->second, &column); !warning.empty())
      plan->warnings.push_back(fmt::format("{}: column '{}' {}.", source->paths[0], name, warning));
    if (!declared->second.starts_with("DECIMAL") || column.type != ColumnType{ValueType::kFloat}) continue;
    if (source->decimals.of(name) == DecimalForm::kText) column.type = {ValueType::kString};
    if (source->decimals.of(name) == DecimalForm::kUnchosen) column.parse = parse_kuzu_decimal;
  }
  return {};
}

Status add_kuzu_ends(const KuzuTables& tables, const KuzuTable& table, const std::string& options,
                     ImportSource* source) {
  for (const bool start : {true, false}) {
    std::string label = kuzu_option(options, start ? "from" : "to");
    if (label.empty()) label = start ? table.from : table.to;
    const auto nodes = tables.find(label);
    if (nodes == tables.end()) return bad_input("schema.cypher has no table {}", label);
    source->header.emplace_back(start ? "from" : "to");
    SourceColumn& end = source->columns.emplace_back(
        SourceColumn{.role = start ? SourceColumn::Role::kStart : SourceColumn::Role::kEnd, .space = label});
    for (const auto& [name, type] : nodes->second.columns)
      if (name == nodes->second.key && source->format == TableFormat::kCsv) read_as_kuzu_type(type, &end);
  }
  return {};
}

Status add_kuzu_copy(env::FileSystem& files, const std::string& directory, const std::string& statement,
                     const KuzuTables& tables, ImportSource source, ImportPlan* plan) {
  static const RE2 kCopy(kuzu_pattern(R"re(COPY\s+({0})\s*(?:\((.*?)\))?\s*FROM\s+["'](.*?)["']\s*(?:\((.*)\))?)re"));
  std::string name, listed, file, options;
  if (!RE2::FullMatch(statement, kCopy, &name, &listed, &file, &options) || !tables.contains(without_backticks(name)))
    return bad_input("{}/copy.cypher does not fill a table of schema.cypher with: {}", directory, excerpt(statement));
  source.names = {without_backticks(name)};
  const KuzuTable& table = tables.at(source.names[0]);
  source.entity = table.nodes ? graph::EntityKind::kNode : graph::EntityKind::kRelationship;
  source.paths = {directory + '/' + file.substr(file.find_last_of("/\\") + 1)};
  GRAFT_TRY_ASSIGN(source.format, detect_table_format(files, source.paths[0], true));
  if (source.format != TableFormat::kParquet) source.format = TableFormat::kCsv;
  if (source.format == TableFormat::kParquet)  // Kuzu gives SERIAL a type that Parquet does not have
    if (const auto reader = read_parquet(files, source.paths[0], source); !reader.ok())
      return bad_input("{}. Export again with (format='csv')", reader.error().message);
  source.header_kind = ImportSource::Header::kDeclared;
  GRAFT_TRY_ASSIGN(source.text.delimiter, parse_delimiter(kuzu_option(options, "(?:delim|delimiter|sep)")));
  if (source.text.delimiter.empty()) source.text.delimiter.push_back(',');
  source.text.skip_lines = absl::AsciiStrToLower(kuzu_option(options, "header")) == "true" ? 1 : 0;
  source.text.detect_layout = false;
  if (!table.nodes) GRAFT_TRY(add_kuzu_ends(tables, table, options, &source));
  std::vector<std::string> names = split_at_commas(listed);
  if (names.empty())
    for (const auto& column : table.columns) names.push_back(graph::quoted_name(column.first));
  GRAFT_TRY(add_kuzu_columns(table, names, &source, plan));
  plan->sources.push_back(std::move(source));
  return {};
}

}  // namespace

Result<ImportPlan> plan_kuzu_export(env::FileSystem& files, const std::string& directory,
                                    const ImportSource& defaults) {
  ImportPlan plan;
  KuzuTables tables;
  GRAFT_TRY_ASSIGN(const auto schema, kuzu_statements(files, directory + "/schema.cypher"));
  for (const std::string& statement : schema) add_kuzu_table(statement, &tables);
  for (const auto& [name, table] : tables) {
    if (!table.nodes) continue;
    if (table.key.empty()) return bad_input("{}/schema.cypher gives {} no primary key", directory, name);
    plan.schema.push_back(fmt::format("CREATE CONSTRAINT FOR (n:{}) REQUIRE n.{} IS UNIQUE", graph::quoted_name(name),
                                      graph::quoted_name(table.key)));
  }
  GRAFT_TRY_ASSIGN(const auto copies, kuzu_statements(files, directory + "/copy.cypher"));
  for (const std::string& statement : copies)
    GRAFT_TRY(add_kuzu_copy(files, directory, statement, tables, defaults, &plan));
  if (const auto indexes = kuzu_statements(files, directory + "/index.cypher"); indexes.ok())
    for (const std::string& statement : *indexes)
      plan.warnings.push_back(
          fmt::format("{}/index.cypher: left out, so create it anew: {}", directory, excerpt(statement)));
  return plan;
}

}  // namespace graft::tools
