#include "tools/relational/sql_tables.h"

#include <absl/strings/str_join.h>

#include <set>

namespace graft::tools {
namespace {

ColumnType mapped_column_type(const MappedTable& mapped, const RelationalColumn& column) {
  return mapped.types.contains(column.name) ? mapped.types.at(column.name) : column.type;
}

// Builds the one query that reads a table's properties and keys. The table has the alias `t`.
class SelectBuilder {
 public:
  SelectBuilder(SqlDialect dialect, const RelationalTable& table, const MappedTable& mapped, ImportSource* source)
      : dialect_(dialect), table_(table), mapped_(mapped), source_(*source) {
    std::set<size_t> in_keys;
    for (const SourceKey& key : source_.mapping.keys) in_keys.insert(key.columns.begin(), key.columns.end());
    for (const SourceReference& key : source_.mapping.references)
      in_keys.insert(key.columns.begin(), key.columns.end());
    for (size_t i = 0; i < table.columns.size(); ++i) {
      const RelationalColumn& column = table.columns[i];
      const bool stored = source_.columns[i].stored();
      const bool is_key = in_keys.contains(i) || std::ranges::count(mapped.key, column.name) != 0;
      // The user may have no right to read a skipped column.
      expressions_.push_back(stored || is_key ? selected_column("t", column) : "NULL");
      fields_.push_back(mapped_field(mapped, column, is_key));
    }
    if (table.columns.empty()) add_hidden("NULL", {});
  }

  void add_reference(const ForeignKey& key, const RelationalTable& parent, const MappedTable& mapped_parent,
                     SourceReference* reference) {
    std::vector<std::string> conditions;
    for (const ForeignKeyConstraint& constraint : table_.constraints)
      if (constraint.key == key && !constraint.condition.empty()) conditions.push_back(constraint.condition);
    if (size_t& first = reference->columns.front(); !conditions.empty())
      first =
          add_hidden(fmt::format("CASE WHEN {} THEN {} END", absl::StrJoin(conditions, " OR "), expressions_[first]),
                     fields_[first]);
    const bool is_list = table_.column(key.columns.front())->type.form == ColumnType::Form::kList &&
                         parent.column(key.parent_columns.front())->type.form != ColumnType::Form::kList;
    if (!is_list && !is_comparable_in_graph(key, table_, mapped_, parent, mapped_parent))
      add_join(key, parent, mapped_parent, reference);
  }

  std::string select() const {
    return fmt::format("SELECT {} FROM {} t{}", absl::StrJoin(expressions_, ", "), table_.from_sql, joins_);
  }
  const std::vector<SqlField>& fields() const { return fields_; }

 private:
  size_t add_hidden(std::string expression, SqlField field) {
    source_.header.push_back(expression);
    source_.columns.push_back({SourceColumn::Role::kIgnore});
    expressions_.push_back(std::move(expression));
    field.title.clear();
    fields_.push_back(std::move(field));
    return fields_.size() - 1;
  }

  // Lets the database find the referenced key, by its own collations and conversions. The grouping keeps the join from
  // repeating a row.
  void add_join(const ForeignKey& key, const RelationalTable& parent, const MappedTable& mapped_parent,
                SourceReference* reference) {
    const std::string alias = fmt::format("p{}", fields_.size());
    // SQLite applies only the parent's affinity to a foreign key, and the plus sign removes the child's affinity.
    const char* const prefix = dialect_ == SqlDialect::kSqlite ? "+" : "";
    std::vector<std::string> names, conditions;
    const auto declared = std::ranges::find(table_.constraints, key, &ForeignKeyConstraint::key);
    for (size_t i = 0; i < key.columns.size(); ++i) {
      const RelationalColumn& column = *parent.column(key.parent_columns[i]);
      const std::string& name = names.emplace_back(sql_quoted(column.name));
      // A plain = would miss the operator of an extension outside the search path.
      const auto [equals, cast] = declared == table_.constraints.end() ? std::pair<std::string, std::string>(" =", "")
                                                                       : declared->comparisons[i];
      conditions.push_back(fmt::format("{}.{}{} {}t.{}{}{}", alias, name, equals, prefix, sql_quoted(key.columns[i]),
                                       cast, column.collate));
      reference->matched_columns.push_back(
          add_hidden(selected_column(alias, column), mapped_field(mapped_parent, column, true)));
    }
    joins_ += fmt::format(" LEFT JOIN (SELECT {0} FROM {1} GROUP BY {0} HAVING count(*) = 1) {2} ON {3}",
                          absl::StrJoin(names, ", "), parent.from_sql, alias, absl::StrJoin(conditions, " AND "));
  }

  const SqlDialect dialect_;
  const RelationalTable& table_;
  const MappedTable& mapped_;
  ImportSource& source_;
  std::vector<std::string> expressions_;
  std::vector<SqlField> fields_;
  std::string joins_;
};

class SqlTables final : public TableSet {
 public:
  SqlTables(std::shared_ptr<env::SqlConnection> connection, SqlDialect dialect, RelationalSchema schema)
      : connection_(std::move(connection)), dialect_(dialect), schema_(std::move(schema)) {}

  const RelationalSchema& schema() const override { return schema_; }

  std::vector<ImportSource> sources(const std::string& table) const override {
    ImportSource source{
        .paths = {table}, .format = TableFormat::kDatabase, .header_kind = ImportSource::Header::kDeclared};
    for (const RelationalColumn& column : schema_.table(table)->columns) {
      source.header.push_back(sql_quoted(column.name));
      source.columns.push_back({.name = column.name});
    }
    return {source};
  }

  Status prepare(const Mapping& mapping, const MappedTable& mapped, ImportSource* source) const override {
    const RelationalTable& table = *schema_.table(mapped.table);
    SelectBuilder builder(dialect_, table, mapped, source);
    for (size_t i = 0; i < mapped.foreign_keys.size(); ++i) {
      const ForeignKey& key = mapped.foreign_keys[i].key;
      builder.add_reference(key, *schema_.table(key.parent), *mapping.nodes_of(key.parent),
                            &source->mapping.references[i]);
    }
    // The trial finds a missing privilege before anything is stored. In PostgreSQL it also locks the table against
    // TRUNCATE, which ignores snapshots.
    if (const auto trial = query_texts<1>(*connection_, builder.select() + " LIMIT 0"); !trial.ok())
      return bad_input("'{}' cannot be read: {}. To leave out a table or a column, edit the file of --write-mapping",
                       table.name, trial.error().message);
    if (!table.count_sql.empty())
      if (const auto count = query_texts<1>(*connection_, table.count_sql); count.ok() && !count->empty())
        source->estimated_rows = static_cast<uint64_t>(canonical_integer(count->front()[0]).value_or(0));
    source->open_rows = [connection = connection_,
                         query = SqlQuery{dialect_, table.name, builder.select(), builder.fields()}] {
      return read_sql_rows(*connection, query);
    };
    return {};
  }

 private:
  const std::shared_ptr<env::SqlConnection> connection_;
  const SqlDialect dialect_;
  const RelationalSchema schema_;
};

}  // namespace

std::string selected_column(const std::string& alias, const RelationalColumn& column) {
  const char* const cast = column.type.form == ColumnType::Form::kList ? "::numeric[]" : "::numeric";
  return fmt::format("{}.{}{}", alias, sql_quoted(column.name), column.money ? cast : "");
}

SqlField mapped_field(const MappedTable& mapped, const RelationalColumn& column, bool is_key) {
  const bool has_counterpart = mapped.types.contains(column.name) || column.proposed_type.declared();
  DecimalForm decimals =
      mapped.decimals.contains(column.name) ? mapped.decimals.at(column.name) : DecimalForm::kUnchosen;
  if (mapped.types.contains(column.name) && mapped.types.at(column.name).element == graph::ValueType::kFloat)
    decimals = DecimalForm::kFloat;
  return {mapped.stores(column.name) ? qualified_columns(mapped.table, {column.name}) : "",
          mapped_column_type(mapped, column),
          is_key,
          has_counterpart ? "" : column.unsupported_type,
          column.padded,
          decimals};
}

bool is_comparable_in_graph(const ForeignKey& key, const RelationalTable& child, const MappedTable& mapped_child,
                            const RelationalTable& parent, const MappedTable& mapped_parent) {
  for (size_t i = 0; i < key.columns.size(); ++i) {
    const RelationalColumn& own = *child.column(key.columns[i]);
    const RelationalColumn& other = *parent.column(key.parent_columns[i]);
    // A char(n) loses its padding both in the graph and when PostgreSQL compares it with a text.
    const bool becomes_text = own.equality_class == "bpchar" && other.equality_class == "text";
    if (other.equality_class.empty() || (own.equality_class != other.equality_class && !becomes_text) ||
        mapped_column_type(mapped_child, own) != mapped_column_type(mapped_parent, other))
      return false;
  }
  return true;
}

std::string sql_quoted(std::string_view text, char quote) {
  std::string quoted(1, quote);
  for (const char c : text) quoted.append(c == quote ? 2 : 1, c);
  return quoted + quote;
}

std::unique_ptr<TableSet> make_sql_tables(std::shared_ptr<env::SqlConnection> connection, SqlDialect dialect,
                                          RelationalSchema schema) {
  return std::make_unique<SqlTables>(std::move(connection), dialect, std::move(schema));
}

}  // namespace graft::tools
