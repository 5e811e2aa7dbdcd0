#include "tools/follow/table_checks.h"

#include "tools/follow/messages.h"
#include "tools/relational/sql_tables.h"

namespace graft::tools::follow {

Status check_link(const RelationalSchema& schema, const Mapping& mapping, const MappedTable& mapped,
                  const ForeignKey& key) {
  if (mapping.nodes_of(key.parent) == nullptr)
    return bad_input("{} refers to {}, which has no nodes in the graph.", qualified_columns(mapped.table, key.columns),
                     key.parent);
  const RelationalTable &child = *schema.table(mapped.table), &parent = *schema.table(key.parent);
  const MappedTable& mapped_parent = *mapping.nodes_of(key.parent);
  const auto refuse = [&](const char* cause) {
    return bad_input("{} {}. Remove that reference from the file of --write-mapping.",
                     qualified_columns(child.name, key.columns), cause);
  };
  if (!is_comparable_in_graph(key, child, mapped, parent, mapped_parent))
    return refuse("has values that only PostgreSQL can compare with the referenced key");
  if (!parent.are_unique(key.parent_columns)) return refuse("refers to columns without a unique index");
  for (size_t i = 0; i < key.columns.size(); ++i)
    if (!mapped_parent.stores(key.parent_columns[i]) || child.column(key.columns[i])->generated ||
        (!mapped.is_join_table && !mapped.stores(key.columns[i])))
      return refuse("needs a column that is skipped or generated");
  bool validated = false;
  for (const ForeignKeyConstraint& constraint : child.constraints) {
    if (constraint.key != key) continue;
    if (!constraint.condition.empty()) return refuse("refers to different tables in different partitions");
    validated = validated || (constraint.validated && constraint.partition.empty());
  }
  // The graph has no place for a join row that waits for one of its ends.
  if (mapped.is_join_table && !validated)
    return try_again(fmt::format(
        "a join table needs validated foreign keys. Validate one for {}, or list the table among the \"nodes\" of a "
        "mapping.",
        qualified_columns(child.name, key.columns)));
  return {};
}

namespace {

// A deferrable key is of no use, because two rows can have the same value in the middle of a transaction.
std::vector<ColumnNames> identity_candidates(const RelationalTable& table, const MappedTable& mapped) {
  ColumnNames ends;
  for (const MappedForeignKey& end : mapped.foreign_keys)
    for (const std::string& column : end.key.columns)
      if (!includes_columns(ends, {column})) ends.push_back(column);
  const auto is_stored = [&](const std::string& column) { return mapped.stores(column); };
  std::vector<ColumnNames> candidates;
  for (const auto& [columns, deferrable] : table.unique_keys) {
    if (deferrable) continue;
    if (mapped.is_join_table && includes_columns(ends, columns)) return {ends};
    if (!mapped.is_join_table && table.are_required(columns) && std::ranges::all_of(columns, is_stored))
      candidates.insert(columns == mapped.key ? candidates.begin() : candidates.end(), columns);
  }
  return candidates;
}

Result<ColumnNames> choose_identity(const RelationalTable& table, const ReplicatedTable& replicated,
                                    const MappedTable& mapped) {
  std::string statements;
  for (const ColumnNames& candidate : identity_candidates(table, mapped)) {
    statements.clear();
    for (const Leaf& leaf : replicated.leaves)
      if (!includes_columns(leaf.identity, candidate))
        statements += fmt::format(" ALTER TABLE {} REPLICA IDENTITY FULL;", leaf.sql_name);
    if (statements.empty()) return candidate;
  }
  if (!statements.empty()) return bad_input("the replica identity does not contain the key. Run:{}", statements);
  const char* const columns =
      mapped.is_join_table ? "the columns of its two ends" : "NOT NULL columns that are neither skipped nor generated";
  return bad_input(
      "the table needs a unique key that is not deferrable, on {}, as its REPLICA IDENTITY. Run: ALTER TABLE {} ADD {} "
      "(...);",
      columns, replicated.sql_name, table.primary_key.empty() ? "PRIMARY KEY" : "UNIQUE");
}

}  // namespace

Result<ColumnNames> check_followed_table(const Catalog& catalog, const Mapping& mapping, const MappedTable& mapped) {
  const RelationalTable& table = *catalog.schema.table(mapped.table);
  if (!catalog.tables.contains(table.oid)) return bad_input("PostgreSQL does not replicate a view.");
  const ReplicatedTable& replicated = catalog.tables.at(table.oid);
  for (const Leaf& leaf : replicated.leaves) {
    if (!leaf.logged)
      return try_again(fmt::format(
          "PostgreSQL does not replicate an unlogged or foreign table. For the former, run: ALTER TABLE {} SET LOGGED;",
          leaf.sql_name));
    if (leaf.hides_identity)
      return try_again(
          fmt::format("PostgreSQL would refuse updates, because the replica identity has a generated column that is "
                      "not published. For a virtual column, run: ALTER TABLE {} REPLICA IDENTITY DEFAULT; For a stored "
                      "one, run: ALTER PUBLICATION {} SET (publish_generated_columns = stored);",
                      leaf.sql_name, catalog.publication));
  }
  if (replicated.has_row_security)
    return bad_input("the stream ignores the policies of row-level security. Connect as a user with BYPASSRLS.");
  for (const RelationalColumn& column : table.columns)
    if (!includes_columns(mapped.skipped, {column.name}) && !includes_columns(replicated.readable, {column.name}))
      return bad_input(
          "the user may not read the column {}. Run: GRANT USAGE ON SCHEMA {} TO {}; GRANT SELECT ON {} TO {};",
          column.name, sql_quoted(table.schema_name), catalog.user, replicated.sql_name, catalog.user);
  if (!mapped.key.empty() && !(table.are_unique(mapped.key) && table.are_required(mapped.key)))
    return try_again(fmt::format(
        "the mapping's \"key\" must be unique and NOT NULL in PostgreSQL. Choose another key, or run: ALTER TABLE {} "
        "ADD PRIMARY KEY (...);",
        replicated.sql_name));
  for (const MappedForeignKey& link : mapped.foreign_keys)
    if (const Status fit = check_link(catalog.schema, mapping, mapped, link.key); !fit.ok())
      return std::ranges::count(table.foreign_keys, link.key) == 0 ? try_again(fit.error().message) : fit.error();
  Result<ColumnNames> identity = choose_identity(table, replicated, mapped);
  if (!identity.ok() && table.primary_key.empty()) return try_again(identity.error().message);
  return identity;
}

}  // namespace graft::tools::follow
