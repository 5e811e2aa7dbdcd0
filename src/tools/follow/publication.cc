#include "tools/follow/publication.h"

#include <absl/strings/str_join.h>

#include "tools/follow/messages.h"
#include "tools/relational/sql_tables.h"

namespace graft::tools::follow {

Result<std::vector<std::string>> publishing_statements(const Model& model) {
  const Catalog& catalog = model.catalog;
  std::set<std::string> names;
  bool allowed = true;
  for (const FollowedTable& followed : model.tables) {
    const ReplicatedTable& table = catalog.tables.at(followed.oid);
    for (const Leaf& leaf : table.leaves) {
      GRAFT_CHECK(!leaf.identity.empty() && !leaf.hides_identity);
      if (leaf.published) continue;
      names.insert("ONLY " + (table.publishes_root ? table.sql_name : leaf.sql_name));
      allowed = allowed && leaf.may_publish;
    }
  }
  std::vector<std::string> statements;
  if (!catalog.has_publication)
    statements.push_back(
        fmt::format("CREATE PUBLICATION {}{};", catalog.publication,
                    catalog.can_publish_generated ? " WITH (publish_generated_columns = stored)" : ""));
  for (const std::string& name : names)
    statements.push_back(fmt::format("ALTER PUBLICATION {} ADD TABLE {};", catalog.publication, name));
  if (allowed) return statements;
  return bad_input("the user may not publish the tables. As an administrator, run: {}", absl::StrJoin(statements, " "));
}

Status publish_generated_columns(env::SqlConnection& connection, const std::string& publication) {
  constexpr const char* kLacksThem = R"(SELECT 1 FROM pg_publication p
      WHERE pubname = '{}' AND to_jsonb(p) ->> 'pubgencols' = 'n' AND pg_has_role(pubowner, 'USAGE'))";
  GRAFT_TRY_ASSIGN(const auto rows, query_texts<1>(connection, fmt::format(kLacksThem, publication)));
  if (rows.empty()) return {};
  return connection.execute(fmt::format("ALTER PUBLICATION {} SET (publish_generated_columns = stored)", publication));
}

Status trim_publication(env::SqlConnection& connection, const Catalog& catalog, const Model* model) {
  constexpr const char* kMembers = R"(
      SELECT coalesce(pg_partition_root(prrelid)::oid, prrelid), prrelid::regclass, pg_has_role(pubowner, 'USAGE')
      FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid WHERE pubname = '{}')";
  GRAFT_TRY_ASSIGN(const auto members, query_texts<3>(connection, fmt::format(kMembers, catalog.publication)));
  for (const auto& [root, name, is_own] : members) {
    if (!catalog.tables.contains(root)) continue;
    const bool harmful = std::ranges::any_of(catalog.tables.at(root).leaves, [](const Leaf& leaf) {
      return leaf.published && (leaf.identity.empty() || leaf.hides_identity);
    });
    if (!harmful && (model == nullptr || std::ranges::count(model->tables, root, &FollowedTable::oid) != 0)) continue;
    const std::string statement = fmt::format("ALTER PUBLICATION {} DROP TABLE ONLY {};", catalog.publication, name);
    if (is_own == "t") GRAFT_TRY(with_place("unpublishing " + name, connection.execute(statement)));
    else if (harmful)
      warn(fmt::format("{} has no usable replica identity, so its updates fail until an administrator runs: {}", name,
                       statement));
  }
  return {};
}

}  // namespace graft::tools::follow
