#include "tools/follow/publication.h"

#include <absl/strings/str_join.h>

#include "tools/follow/messages.h"
#include "tools/relational/sql_tables.h"

namespace graft::tools::follow {

Result<std::string> publishing_statement(const Model& model) {
  const Catalog& catalog = model.catalog;
  std::set<std::string> names;
  bool allowed = true;
  for (const FollowedTable& followed : model.tables) {
    const ReplicatedTable& table = catalog.tables.at(followed.oid);
    for (const Leaf& leaf : table.leaves) {
      GRAFT_CHECK(!leaf.identity.empty());
      if (leaf.published) continue;
      names.insert("ONLY " + (table.publishes_root ? table.sql_name : leaf.sql_name));
      allowed = allowed && leaf.may_publish;
    }
  }
  if (names.empty()) return catalog.has_publication ? "" : "CREATE PUBLICATION " + catalog.publication;
  std::string statement =
      fmt::format("{} PUBLICATION {} {} TABLE {};", catalog.has_publication ? "ALTER" : "CREATE", catalog.publication,
                  catalog.has_publication ? "ADD" : "FOR", absl::StrJoin(names, ", "));
  if (!allowed) return bad_input("the user may not publish the tables. As an administrator, run: {}", statement);
  return statement;
}

Status trim_publication(env::SqlConnection& connection, const Catalog& catalog, const Model* model) {
  constexpr const char* kMembers = R"(
      SELECT coalesce(pg_partition_root(prrelid)::oid, prrelid), prrelid::regclass, pg_has_role(pubowner, 'USAGE')
      FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid WHERE pubname = '{}')";
  GRAFT_TRY_ASSIGN(const auto members, query_texts<3>(connection, fmt::format(kMembers, catalog.publication)));
  for (const auto& [root, name, is_own] : members) {
    if (!catalog.tables.contains(root)) continue;
    const bool harmful = std::ranges::any_of(catalog.tables.at(root).leaves,
                                             [](const Leaf& leaf) { return leaf.published && leaf.identity.empty(); });
    if (!harmful && (model == nullptr || std::ranges::count(model->tables, root, &FollowedTable::oid) != 0)) continue;
    const std::string statement = fmt::format("ALTER PUBLICATION {} DROP TABLE ONLY {};", catalog.publication, name);
    if (is_own == "t") GRAFT_TRY(connection.execute(statement));
    else if (harmful)
      warn(fmt::format("{} has no replica identity, so its updates fail until an administrator runs: {}", name,
                       statement));
  }
  return {};
}

}  // namespace graft::tools::follow
