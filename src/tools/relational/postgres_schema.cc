// Source: PostgreSQL's manual, "System Catalogs". The queries need version 12 or later.

#include "tools/relational/sql_tables.h"

namespace graft::tools {
namespace {

// The settings fix the text form of values, and lift the time limits that would end a long import.
constexpr const char* kBeginPostgresSnapshot = R"(
    BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY;
    SET LOCAL DateStyle = ISO; SET LOCAL IntervalStyle = iso_8601; SET LOCAL TimeZone = UTC;
    SET LOCAL extra_float_digits = 3; SET LOCAL bytea_output = hex; SET LOCAL synchronize_seqscans = off;
    SET LOCAL statement_timeout = 0; SET LOCAL idle_in_transaction_session_timeout = 0; SET LOCAL jit = off)";

constexpr const char* kPostgresTables = R"(
    SELECT c.oid, n.nspname, c.relname, c.relkind, count(*) OVER (PARTITION BY c.relname) > 1,
      CASE WHEN c.relkind IN ('v', 'm') THEN 'view' WHEN c.relkind = 'f' THEN 'foreign table'
           WHEN c.oid IN (SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND deptype = 'e')
           THEN 'extension table' END,
      row_security_active(c.oid), c.relkind = 'r' AND c.oid IN (SELECT inhparent FROM pg_inherits)
    FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND NOT c.relispartition
      AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'
    ORDER BY n.nspname, c.relname)";

constexpr const char* kPostgresRowEstimate = R"(
    SELECT sum(greatest(reltuples, 0))::bigint FROM pg_class
    WHERE relkind <> 'p' AND oid = ANY (ARRAY(SELECT relid::oid FROM pg_partition_tree({0}::oid)) || {0}::oid))";

// The recursion follows domains and arrays down to the base type.
constexpr const char* kPostgresColumns = R"(
    WITH RECURSIVE types AS (
      SELECT oid, typname, typtype, typtypmod, typtype = 'b' AND typinput = 'array_in'::regproc AS is_array,
        CASE WHEN typtype = 'd' THEN typbasetype WHEN typinput = 'array_in'::regproc THEN typelem END AS inner_type
      FROM pg_type
    ), resolved(relation, number, type, modifier, arrays) AS (
      SELECT attrelid, attnum, atttypid, atttypmod, 0 FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
      WHERE attnum > 0 AND NOT attisdropped AND c.relkind IN ('r', 'p', 'v', 'm', 'f') AND NOT c.relispartition
      UNION ALL
      SELECT relation, number, inner_type, greatest(modifier, typtypmod), arrays + is_array::int
      FROM resolved JOIN types t ON t.oid = type WHERE inner_type IS NOT NULL
    )
    SELECT relation, a.attname, a.attnotnull, CASE t.typtype WHEN 'e' THEN 'text' WHEN 'b' THEN t.typname END,
      modifier, arrays, format_type(a.atttypid, NULL), l.collisdeterministic,
      ' COLLATE ' || l.collnamespace::regnamespace::text || '.' || quote_ident(l.collname)
    FROM resolved JOIN types t ON t.oid = type AND inner_type IS NULL
      JOIN pg_attribute a ON (a.attrelid, a.attnum) = (relation, number)
      LEFT JOIN pg_collation l ON l.oid = a.attcollation
    ORDER BY relation, number)";

// A partition is read as a part of its root table, so its foreign keys are listed under that table.
constexpr const char* kPostgresKeys = R"(
    SELECT coalesce(pg_partition_root(conrelid)::oid, conrelid), conrelid, contype, k.place, a.attname,
      coalesce(pg_partition_root(confrelid)::oid, confrelid), p.attname
    FROM pg_constraint c CROSS JOIN unnest(conkey, confkey) WITH ORDINALITY k(own, other, place)
      JOIN pg_attribute a ON (a.attrelid, a.attnum) = (conrelid, k.own)
      LEFT JOIN pg_attribute p ON (p.attrelid, p.attnum) = (confrelid, k.other)
    WHERE contype IN ('p', 'f') AND conparentid = 0
    ORDER BY conrelid, conname, c.oid, k.place)";

struct PostgresType {
  graph::ValueType type;
  const char* equality_class = "";
};

std::optional<PostgresType> find_postgres_type(const std::string& name, int64_t modifier) {
  using enum graph::ValueType;
  static const std::map<std::string_view, PostgresType> kTypes = {{"int2", {kInteger, "integer"}},
                                                                  {"int4", {kInteger, "integer"}},
                                                                  {"int8", {kInteger, "integer"}},
                                                                  {"oid", {kInteger}},
                                                                  {"float4", {kFloat}},
                                                                  {"float8", {kFloat}},
                                                                  {"numeric", {kFloat}},
                                                                  {"money", {kFloat}},
                                                                  {"bool", {kBoolean, "bool"}},
                                                                  {"text", {kString, "text"}},
                                                                  {"varchar", {kString, "text"}},
                                                                  {"bpchar", {kString}},
                                                                  {"char", {kString}},
                                                                  {"name", {kString}},
                                                                  {"citext", {kString}},
                                                                  {"json", {kString}},
                                                                  {"jsonb", {kString}},
                                                                  {"xml", {kString}},
                                                                  {"bytea", {kBytes, "bytea"}},
                                                                  {"uuid", {kUuid, "uuid"}},
                                                                  {"date", {kDate, "date"}},
                                                                  {"time", {kLocalTime}},
                                                                  {"timetz", {kTime}},
                                                                  {"timestamp", {kLocalDateTime, "timestamp"}},
                                                                  {"timestamptz", {kDateTime, "timestamptz"}},
                                                                  {"interval", {kDuration}}};
  // The modifier of numeric(precision, scale) is (precision << 16 | scale) + 4.
  if (name == "numeric" && modifier % 0x10000 == 4) return PostgresType{kInteger, "integer"};
  const auto found = kTypes.find(name);
  return found == kTypes.end() ? std::nullopt : std::optional(found->second);
}

class PostgresCatalog {
 public:
  explicit PostgresCatalog(env::SqlConnection& connection) : connection_(connection) {}

  Result<RelationalSchema> read() {
    GRAFT_TRY(connection_.execute(kBeginPostgresSnapshot));
    GRAFT_TRY(read_tables());
    GRAFT_TRY(read_columns());
    GRAFT_TRY(read_keys());
    return std::move(schema_);
  }

 private:
  RelationalTable* find(const std::string& oid) {
    return places_.contains(oid) ? &schema_.tables[places_.at(oid)] : nullptr;
  }

  Status read_tables() {
    GRAFT_TRY_ASSIGN(const auto rows, query_texts<8>(connection_, kPostgresTables));
    const auto part = [](const std::string& name) {
      return name.find('.') == std::string::npos ? name : sql_quoted(name);
    };
    for (const auto& [oid, space, name, kind, name_is_shared, optional_kind, has_policies, has_heirs] : rows) {
      places_[oid] = schema_.tables.size();
      RelationalTable& table = schema_.tables.emplace_back();
      table.name = space == "public" ? part(name) : fmt::format("{}.{}", part(space), part(name));
      table.label = name_is_shared == "t" ? table.name : name;
      table.optional_kind = optional_kind;
      // Keys do not cover the rows of inheriting tables, which are therefore imported by themselves.
      table.from_sql = fmt::format("{}{}.{}", kind == "r" ? "ONLY " : "", sql_quoted(space), sql_quoted(name));
      table.count_sql = fmt::format(kPostgresRowEstimate, oid);
      if (has_policies == "t")
        table.warning = "row-level security applies, so only the rows that this user may see are imported.";
      if (has_heirs == "t")
        schema_.warnings.push_back(
            fmt::format("{}: the tables that inherit from this table get their own labels and keys.", table.name));
    }
    return {};
  }

  Status read_columns() {
    GRAFT_TRY_ASSIGN(const auto rows, query_texts<9>(connection_, kPostgresColumns));
    for (const auto& [oid, name, not_null, base_type, modifier, arrays, type_name, deterministic, collate] : rows) {
      RelationalTable* table = find(oid);
      if (table == nullptr) continue;
      RelationalColumn& column =
          table->columns.emplace_back(RelationalColumn{.name = name, .not_null = not_null == "t", .collate = collate});
      const auto type = find_postgres_type(base_type, canonical_integer(modifier).value_or(-1));
      const bool scalar = arrays == "0";
      if (!type || (!scalar && (arrays != "1" || type->type == graph::ValueType::kBytes))) {
        column.unsupported_type = type_name;
        continue;
      }
      column.type = {type->type, scalar ? ColumnType::Form::kSingle : ColumnType::Form::kList};
      if (scalar && deterministic != "f") column.equality_class = type->equality_class;
      if (base_type == "money") column.cast = scalar ? "::numeric" : "::numeric[]";
    }
    return {};
  }

  Status read_keys() {
    GRAFT_TRY_ASSIGN(const auto rows, query_texts<7>(connection_, kPostgresKeys));
    for (const auto& [oid, declared_on, kind, place, column, parent_oid, parent_column] : rows) {
      RelationalTable* table = find(oid);
      if (table != nullptr && kind == "p" && declared_on == oid) table->primary_key.push_back(column);
      const RelationalTable* parent = find(parent_oid);
      if (table == nullptr || parent == nullptr) continue;
      if (place == "1" || table->foreign_keys.empty()) table->foreign_keys.push_back({.parent = parent->name});
      ForeignKey& key = table->foreign_keys.back();
      key.columns.push_back(column);
      key.parent_columns.push_back(parent_column);
      if (declared_on == oid) continue;
      if (place == "1" || table->partial_keys.empty()) table->partial_keys.emplace_back();
      table->partial_keys.back() = {
          key, fmt::format("t.tableoid IN (SELECT relid::oid FROM pg_partition_tree({}::oid))", declared_on)};
    }
    return {};
  }

  env::SqlConnection& connection_;
  RelationalSchema schema_;
  std::map<std::string, size_t> places_;  // of the tables, by their object ids
};

}  // namespace

Result<std::unique_ptr<TableSet>> open_postgres_tables(const env::PostgresLogin& login) {
  GRAFT_TRY_ASSIGN(auto connection, env::connect_to_postgres(login));
  GRAFT_TRY_ASSIGN(RelationalSchema schema, PostgresCatalog(*connection).read());
  return make_sql_tables(std::move(connection), SqlDialect::kPostgres, std::move(schema));
}

}  // namespace graft::tools
