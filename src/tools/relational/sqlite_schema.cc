// Source: SQLite's manual, "Datatypes In SQLite" and "SQLite Foreign Key Support".

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <re2/re2.h>

#include "tools/relational/sql_tables.h"

namespace graft::tools {
namespace {

// The affinities INTEGER and NUMERIC store and compare values in the same way.
std::string sqlite_affinity(const std::string& declared) {
  const auto has = [&](const char* part) { return absl::StrContains(declared, part); };
  if (has("INT")) return "numeric";
  if (has("CHAR") || has("CLOB") || has("TEXT")) return "text";
  if (has("BLOB") || declared.empty()) return "blob";
  if (declared == "ANY") return "";  // depends on whether the table is STRICT
  return has("REAL") || has("FLOA") || has("DOUB") ? "real" : "numeric";
}

// SQLite stores these types as text or integers, so only the declaration tells what is meant.
ColumnType sqlite_column_type(const std::string& declared) {
  using enum graph::ValueType;
  static const RE2 kWithScale(R"((?:DECIMAL|NUMERIC)\s*\(\s*\d+\s*,\s*[1-9].*)");
  const std::string word = declared.substr(0, declared.find_first_of(" ("));
  if (word == "BOOL" || word == "BOOLEAN") return {kBoolean};
  if (word == "DATE") return {kDate};
  if (word == "TIME") return {kLocalTime};
  if (word.starts_with("DATETIME") || word.starts_with("TIMESTAMP")) return {kLocalDateTime};
  return {RE2::FullMatch(declared, kWithScale) ? kFloat : kNull};
}

Status read_sqlite_columns(env::SqlConnection& connection, const std::string& definition, RelationalTable* table) {
  // No pragma tells a column's collation. If the table may have one, SQLite compares the keys.
  static const RE2 kCollation("(?i)NOCASE|RTRIM", RE2::Latin1);
  const bool may_collate = !table->optional_kind.empty() || RE2::PartialMatch(definition, kCollation);
  const std::string from = fmt::format("FROM pragma_table_xinfo({})", sql_quoted(table->name, '\''));
  GRAFT_TRY_ASSIGN(
      const auto columns,
      query_texts<3>(connection, fmt::format("SELECT name, upper(type), \"notnull\" {} WHERE hidden <> 1", from)));
  for (const auto& [name, declared, not_null] : columns) {
    RelationalColumn column{.name = name, .not_null = not_null == "1", .type = sqlite_column_type(declared)};
    column.is_json = declared == "JSON";
    if (!column.type.declared() && (!may_collate || absl::StrContains(declared, "INT")))
      column.equality_class = sqlite_affinity(declared);
    table->columns.push_back(std::move(column));
  }
  GRAFT_TRY_ASSIGN(const auto key,
                   query_texts<1>(connection, fmt::format("SELECT name {} WHERE pk > 0 ORDER BY pk", from)));
  for (const auto& [name] : key) table->primary_key.push_back(name);
  constexpr const char* kUniqueKeys = R"(
      SELECT c.seqno, c.name FROM pragma_index_list({}) i, pragma_index_info(i.name) c
      WHERE i."unique" AND NOT i.partial ORDER BY i.seq, c.seqno)";
  GRAFT_TRY_ASSIGN(const auto unique,
                   query_texts<2>(connection, fmt::format(kUniqueKeys, sql_quoted(table->name, '\''))));
  for (const auto& [position, name] : unique) {
    if (position == "0" || table->unique_keys.empty()) table->unique_keys.emplace_back();
    table->unique_keys.back().columns.push_back(name);
  }
  return {};
}

// A foreign key may spell the names of a table and its columns in another case.
template <class Named>
std::string declared_spelling(const std::vector<Named>& declared, const std::string& name) {
  for (const Named& candidate : declared)
    if (absl::EqualsIgnoreCase(candidate.name, name)) return candidate.name;
  return name;
}

Result<std::vector<ForeignKey>> read_sqlite_foreign_keys(env::SqlConnection& connection, const RelationalSchema& schema,
                                                         const std::string& table) {
  constexpr const char* kSelect =
      R"(SELECT seq, "table", "from", "to", "to" IS NULL FROM pragma_foreign_key_list({}) ORDER BY id DESC, seq)";
  GRAFT_TRY_ASSIGN(const auto rows, query_texts<5>(connection, fmt::format(kSelect, sql_quoted(table, '\''))));
  std::vector<ForeignKey> keys;
  for (const auto& [position, parent_name, column, parent_column, implicit] : rows) {
    if (position == "0" || keys.empty()) keys.push_back({.parent = declared_spelling(schema.tables, parent_name)});
    ForeignKey& key = keys.back();
    key.columns.push_back(column);
    const RelationalTable* parent = schema.table(key.parent);
    if (parent == nullptr) continue;
    if (implicit == "1") key.parent_columns = parent->primary_key;
    else key.parent_columns.push_back(declared_spelling(parent->columns, parent_column));
  }
  return keys;
}

Result<RelationalSchema> read_sqlite_schema(env::SqlConnection& connection) {
  constexpr const char* kTables = R"(
      SELECT name, sql, CASE WHEN type = 'view' THEN 'view' WHEN rootpage = 0 THEN 'virtual table' END
      FROM sqlite_master WHERE type IN ('table', 'view') AND name NOT LIKE 'sqlite\_%' ESCAPE '\' ORDER BY name)";
  GRAFT_TRY(connection.execute("PRAGMA busy_timeout = 10000; PRAGMA trusted_schema = OFF; BEGIN"));
  GRAFT_TRY_ASSIGN(const auto tables, query_texts<3>(connection, kTables));
  // Shadow tables hold the internals of virtual tables. SQLite identifies them from version 3.37 on.
  const auto shadows = query_texts<1>(connection, "SELECT name FROM pragma_table_list WHERE type = 'shadow'");
  RelationalSchema schema;
  for (const auto& [name, definition, kind] : tables) {
    RelationalTable table{.name = name, .label = name, .optional_kind = kind, .from_sql = sql_quoted(name)};
    if (shadows.ok() && std::ranges::count(*shadows, std::array{name}) != 0) table.optional_kind = "shadow table";
    if (kind.empty()) table.count_sql = "SELECT count(*) FROM " + table.from_sql;
    // A view may be broken, and a virtual table's module may be missing. That only matters if a mapping names them.
    const Status read = read_sqlite_columns(connection, definition, &table);
    if (kind.empty()) GRAFT_TRY(with_place(name, read));
    schema.tables.push_back(std::move(table));
  }
  for (RelationalTable& table : schema.tables) {
    GRAFT_TRY_ASSIGN(table.foreign_keys, read_sqlite_foreign_keys(connection, schema, table.name));
  }
  return schema;
}

}  // namespace

Result<std::unique_ptr<TableSet>> open_sqlite_tables(const std::string& path) {
  GRAFT_TRY_ASSIGN(auto connection, env::open_sqlite(path));
  GRAFT_TRY_ASSIGN(RelationalSchema schema, read_sqlite_schema(*connection));
  return make_sql_tables(std::move(connection), SqlDialect::kSqlite, std::move(schema));
}

}  // namespace graft::tools
