// Source: PostgreSQL's manual, "System Catalogs". The queries need version 12 or later.

#include "tools/relational/postgres_schema.h"

#include <absl/strings/str_join.h>

#include <limits>

#include "tools/relational/sql_tables.h"

namespace graft::tools {
namespace {

// The settings fix the text form of values, and lift the time limits that would end a long import.
constexpr const char* kPostgresSettings = R"(
    SELECT set_config(name, wanted, {}) FROM pg_settings JOIN (VALUES
      ('DateStyle', 'ISO'), ('IntervalStyle', 'iso_8601'), ('TimeZone', 'UTC'), ('extra_float_digits', '3'),
      ('bytea_output', 'hex'), ('synchronize_seqscans', 'off'), ('jit', 'off'), ('statement_timeout', '0'),
      ('idle_in_transaction_session_timeout', '0'), ('idle_session_timeout', '0'), ('transaction_timeout', '0')
    ) v(name, wanted) USING (name))";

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
      ' COLLATE ' || l.collnamespace::regnamespace::text || '.' || quote_ident(l.collname), a.attgenerated <> '', number
    FROM resolved JOIN types t ON t.oid = type AND inner_type IS NULL
      JOIN pg_attribute a ON (a.attrelid, a.attnum) = (relation, number)
      LEFT JOIN pg_collation l ON l.oid = a.attcollation
    ORDER BY relation, number)";

// A partition is read as a part of its root table, so its foreign keys are listed under that table.
constexpr const char* kPostgresKeys = R"(
    SELECT coalesce(pg_partition_root(conrelid)::oid, conrelid), conrelid, contype, k.place, a.attname,
      coalesce(pg_partition_root(confrelid)::oid, confrelid), p.attname, convalidated,
      (SELECT '::' || format_type(oid, -1) FROM pg_type WHERE oid = o.oprleft AND typtype <> 'p'),
      ' OPERATOR(' || o.oprnamespace::regnamespace::text || '.' || o.oprname || ')',
      (SELECT '::' || format_type(oid, -1) FROM pg_type WHERE oid = o.oprright AND typtype <> 'p')
    FROM pg_constraint c CROSS JOIN unnest(conkey, confkey, conpfeqop) WITH ORDINALITY k(own, other, equals, place)
      LEFT JOIN pg_operator o ON o.oid = k.equals AND has_schema_privilege(o.oprnamespace, 'USAGE')
      JOIN pg_attribute a ON (a.attrelid, a.attnum) = (conrelid, k.own)
      LEFT JOIN pg_attribute p ON (p.attrelid, p.attnum) = (confrelid, k.other)
    WHERE contype IN ('p', 'f') AND conparentid = 0
    ORDER BY conrelid, conname, c.oid, k.place)";

constexpr const char* kPostgresUniqueKeys = R"(
    SELECT indrelid, k.place, attname, indimmediate
    FROM pg_index CROSS JOIN unnest(indkey::int2[]) WITH ORDINALITY k(number, place)
      JOIN pg_attribute ON (attrelid, attnum) = (indrelid, k.number)
    WHERE indisunique AND indisvalid AND indpred IS NULL AND indexprs IS NULL AND k.place <= indnkeyatts
    ORDER BY indrelid, NOT indisprimary, indexrelid, k.place)";

constexpr const char* kPostgresOtherPartitions = R"(
    SELECT string_agg(relid::text, ', ') FROM pg_partition_tree({}::oid) WHERE isleaf
      AND relid NOT IN (SELECT t.relid FROM unnest(ARRAY[{}]::oid[]) p, pg_partition_tree(p) t))";

ColumnType proposed_postgres_type(const std::string& name, int64_t modifier) {
  if (name == "vector" || name == "halfvec") return {graph::ValueType::kVector};
  // In PostGIS's modifier, bits 2 to 7 hold the shape, and bit 0 stands for a measure, which Graft's points lack.
  const bool is_postgis_point = (name == "geometry" || name == "geography") && (modifier & 0xFD) == 4;
  return name == "point" || is_postgis_point ? ColumnType{graph::ValueType::kPoint} : ColumnType{};
}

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
                                                                  {"bpchar", {kString, "bpchar"}},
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
    GRAFT_TRY(read_tables());
    GRAFT_TRY(read_columns());
    GRAFT_TRY(read_keys());
    GRAFT_TRY(read_unique_keys());
    for (RelationalTable& table : schema_.tables) GRAFT_TRY(scope_foreign_keys(&table));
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
      table.oid = oid;
      table.schema_name = space;
      // Keys do not cover the rows of inheriting tables, which are therefore imported by themselves.
      table.from_sql = fmt::format("{}{}.{}", kind == "r" ? "ONLY " : "", sql_quoted(space), sql_quoted(name));
      table.count_sql = fmt::format(kPostgresRowEstimate, oid);
      table.has_row_security = has_policies == "t";
      if (has_heirs == "t")
        schema_.warnings.push_back(
            fmt::format("{}: the tables that inherit from this table get their own labels and keys.", table.name));
    }
    return {};
  }

  Status read_columns() {
    GRAFT_TRY_ASSIGN(const auto rows, query_texts<11>(connection_, kPostgresColumns));
    for (const auto& [oid, name, not_null, base_type, modifier, arrays, type_name, deterministic, collate, generated,
                      number] : rows) {
      RelationalTable* table = find(oid);
      if (table == nullptr) continue;
      RelationalColumn& column =
          table->columns.emplace_back(RelationalColumn{.name = name, .not_null = not_null == "t", .collate = collate});
      column.generated = generated == "t";
      column.number = number;
      const auto type = find_postgres_type(base_type, canonical_integer(modifier).value_or(-1));
      const bool scalar = arrays == "0";
      if (!type || (!scalar && (arrays != "1" || type->type == graph::ValueType::kBytes))) {
        column.unsupported_type = type_name;
        if (scalar) column.proposed_type = proposed_postgres_type(base_type, canonical_integer(modifier).value_or(-1));
        continue;
      }
      column.type = {type->type, scalar ? ColumnType::Form::kSingle : ColumnType::Form::kList};
      if (scalar && deterministic != "f") column.equality_class = type->equality_class;
      column.is_json = scalar && (base_type == "json" || base_type == "jsonb");
      column.money = base_type == "money";
      const int64_t precision = canonical_integer(modifier).value_or(-1) >> 16;  // -1: any
      column.may_be_long = column.money || (base_type == "numeric" && type->type == graph::ValueType::kFloat &&
                                            (precision < 0 || precision > std::numeric_limits<double>::digits10));
      column.padded = base_type == "bpchar";
    }
    return {};
  }

  Status read_keys() {
    GRAFT_TRY_ASSIGN(const auto rows, query_texts<11>(connection_, kPostgresKeys));
    for (const auto& [oid, declared_on, kind, place, column, parent_oid, parent_column, validated, parent_cast, equals,
                      cast] : rows) {
      RelationalTable* table = find(oid);
      if (table != nullptr && kind == "p" && declared_on == oid) table->primary_key.push_back(column);
      const RelationalTable* parent = find(parent_oid);
      if (table == nullptr || parent == nullptr) continue;
      if (place == "1" || table->constraints.empty())
        table->constraints.push_back({.key = {.parent = parent->name},
                                      .validated = validated == "t",
                                      .partition = declared_on == oid ? "" : declared_on});
      ForeignKeyConstraint& constraint = table->constraints.back();
      constraint.key.columns.push_back(column);
      constraint.key.parent_columns.push_back(parent_column);
      constraint.comparisons.emplace_back(equals.empty() ? " =" : parent_cast + equals, cast);
    }
    return {};
  }

  Status read_unique_keys() {
    GRAFT_TRY_ASSIGN(const auto rows, query_texts<4>(connection_, kPostgresUniqueKeys));
    for (const auto& [oid, place, column, immediate] : rows) {
      RelationalTable* table = find(oid);
      if (table == nullptr) continue;
      if (place == "1" || table->unique_keys.empty()) table->unique_keys.push_back({.deferrable = immediate != "t"});
      table->unique_keys.back().columns.push_back(column);
    }
    return {};
  }

  // A partition's foreign key serves the whole table, unless the same columns refer to another table elsewhere.
  Status scope_foreign_keys(RelationalTable* table) {
    std::map<ColumnNames, std::vector<std::string>> disputed;  // the partitions that declare a key on these columns
    for (ForeignKeyConstraint& constraint : table->constraints) {
      table->foreign_keys.push_back(constraint.key);
      const auto is_rival = [&](const ForeignKeyConstraint& other) {
        return other.key.columns == constraint.key.columns && other.key != constraint.key;
      };
      if (constraint.partition.empty() || std::ranges::none_of(table->constraints, is_rival)) continue;
      constraint.condition =
          fmt::format("t.tableoid IN (SELECT relid::oid FROM pg_partition_tree({}::oid))", constraint.partition);
      disputed[constraint.key.columns].push_back(constraint.partition);
    }
    for (const auto& [columns, partitions] : disputed) {
      GRAFT_TRY_ASSIGN(const auto others, query_texts<1>(connection_, fmt::format(kPostgresOtherPartitions, table->oid,
                                                                                  absl::StrJoin(partitions, ","))));
      if (!others.at(0)[0].empty())
        schema_.warnings.push_back(
            fmt::format("{} refers to different tables in different partitions, so none of those keys applies to: {}.",
                        qualified_columns(table->name, columns), others[0][0]));
    }
    return {};
  }

  env::SqlConnection& connection_;
  RelationalSchema schema_;
  std::map<std::string, size_t> places_;  // of the tables, by their object ids
};

}  // namespace

Status configure_postgres_session(env::SqlConnection& connection) {
  return connection.execute(fmt::format(kPostgresSettings, false));
}

Status begin_postgres_snapshot(env::SqlConnection& connection) {
  GRAFT_TRY(connection.execute("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"));
  return connection.execute(fmt::format(kPostgresSettings, true));
}

Result<RelationalSchema> read_postgres_schema(env::SqlConnection& connection) {
  return PostgresCatalog(connection).read();
}

Result<std::unique_ptr<TableSet>> open_postgres_tables(env::PostgresLogin login) {
  GRAFT_TRY_ASSIGN(auto connection, env::connect_to_postgres(&login));
  GRAFT_TRY(begin_postgres_snapshot(*connection));
  GRAFT_TRY_ASSIGN(RelationalSchema schema, read_postgres_schema(*connection));
  return make_sql_tables(std::move(connection), SqlDialect::kPostgres, std::move(schema));
}

}  // namespace graft::tools
