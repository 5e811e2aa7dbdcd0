#include "tools/follow/indexes.h"

#include <absl/strings/str_join.h>
#include <fmt/core.h>

#include "base/checksum.h"
#include "graph/value/cypher_text.h"

namespace graft::tools::follow {
namespace {

using graph::Value;
using Indexes = std::map<std::string, std::string>;  // the definitions by name

constexpr std::string_view kIndexPrefix = "graft_follow_";

Indexes::value_type index_on(const FollowedTable& table, const Places& places) {
  const std::string definition = fmt::format("FOR (n:{}) ON ({})", graph::quoted_name(table.mapped.name),
                                             absl::StrJoin(property_terms("n", table, places), ", "));
  return {fmt::format("{}{:016x}", kIndexPrefix, checksum64(definition)), definition};
}

Indexes needed_indexes(const Model& model) {
  Indexes indexes;
  const auto add = [&](const FollowedTable& table, const Places& places) {
    if (!table.is_join() && !std::ranges::is_permutation(places, table.key)) indexes.insert(index_on(table, places));
  };
  for (const FollowedTable& table : model.tables) {
    add(table, table.identity);
    for (const Link& link : table.links) {
      add(table, link.columns);
      add(model.tables[link.parent], link.parent_columns);
    }
  }
  return indexes;
}

Status replace_indexes(Client& graph, Indexes wanted) {
  GRAFT_TRY_ASSIGN(const auto rows, graph.rows("SHOW INDEXES YIELD name"));
  for (const graph::List& row : rows)
    if (const std::string name(row[0].as_string()); name.starts_with(kIndexPrefix) && wanted.erase(name) == 0)
      GRAFT_TRY(graph.run(fmt::format("DROP INDEX {} IF EXISTS", graph::quoted_name(name))));
  for (const auto& [name, definition] : wanted)
    GRAFT_TRY(graph.run(fmt::format("CREATE INDEX {} IF NOT EXISTS {}", name, definition)));
  return {};
}

// Without its index, each row of a statement would scan a label.
Status await_own_indexes(Client& graph) {
  GRAFT_TRY_ASSIGN(const auto rows, graph.rows("SHOW INDEXES YIELD name, state WHERE state <> 'ONLINE'"));
  for (const graph::List& row : rows)
    if (row[0].as_string().starts_with(kIndexPrefix))
      GRAFT_TRY(graph.run("CALL db.awaitIndex($name)", {{"name", row[0]}}));
  return {};
}

}  // namespace

Status update_indexes(Client& graph, const Model& model, bool repaired) {
  Indexes indexes = needed_indexes(model);
  GRAFT_TRY(replace_indexes(graph, indexes));
  for (const FollowedTable& table : model.tables) {
    if (table.is_join()) continue;
    const Status created = graph.run(key_constraint_statement(table.mapped));
    if (created.ok() || created.error().code == ErrorCode::kIndexAlreadyExists) continue;  // a user's index serves too
    if (repaired || created.error().code != ErrorCode::kConstraintCreationFailed) return created;
    indexes.insert(index_on(table, table.key));
    GRAFT_TRY(replace_indexes(graph, indexes));
  }
  return await_own_indexes(graph);
}

Status drop_old_constraints(Client& graph, const Footprint& before, const Footprint& after) {
  for (const OwnedPart& old : before) {
    const auto has_same_key = [&](const OwnedPart& part) { return part.name == old.name && part.key == old.key; };
    if (old.key.empty() || std::ranges::any_of(after, has_same_key)) continue;
    graph::List key;
    for (const std::string& property : old.key) key.push_back(Value::string(property));
    GRAFT_TRY_ASSIGN(const auto rows, graph.rows("SHOW NODE UNIQUENESS CONSTRAINTS YIELD name, labelsOrTypes, "
                                                 "properties WHERE labelsOrTypes = [$label] AND properties = $key",
                                                 {{"label", Value::string(old.name)}, {"key", Value::list(key)}}));
    for (const graph::List& row : rows)
      GRAFT_TRY(graph.run(fmt::format("DROP CONSTRAINT {} IF EXISTS", graph::quoted_name(row[0].as_string()))));
  }
  return {};
}

Status drop_indexes(Client& graph) { return replace_indexes(graph, {}); }

}  // namespace graft::tools::follow
