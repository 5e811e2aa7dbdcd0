#include "sim/workloads/unique.h"

#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

using graph::GraphView;
using graph::NodeId;
using graph::Value;

constexpr int kUniqueClients = 7;
constexpr uint64_t kUserNames = 6;

graph::IndexId name_index(const GraphView& view) {
  for (const graph::ConstraintDefinition& c : view.catalog().constraints()) {
    if (c.name == "user_name") return c.backing_index;
  }
  return graph::kNoToken;
}

std::vector<NodeId> find_users(const GraphView& view, const std::string& name) {
  const Value value[] = {Value::string(name)};
  std::vector<NodeId> found;
  auto cursor = view.index_seek(name_index(view), value);
  NodeId batch[8];
  while (size_t n = cursor->next(batch)) found.insert(found.end(), batch, batch + n);
  return found;
}

}  // namespace

UniqueWorkload::UniqueWorkload(SimCluster& cluster, uint64_t seed) : Workload(cluster, seed, kUniqueClients) {}

std::vector<std::string> UniqueWorkload::set_up() const {
  return {"CREATE CONSTRAINT user_name IF NOT EXISTS FOR (u:User) REQUIRE u.name IS UNIQUE"};
}

void UniqueWorkload::operate(int client) {
  constexpr const char* kDelete =
      "MATCH (u:User {name: $name}) WITH u, u.number AS user DELETE u "
      "CREATE (:Tombstone {user: user, deleted_by: $number}) RETURN user";
  constexpr const char* kTexts[] = {"CREATE (:User {name: $name, number: $number})", kDelete,
                                    "MATCH (u:User {name: $name}) SET u.name = $new_name"};
  const auto any_name = [this] { return name_value(random().below(kUserNames)); };
  const uint64_t dice = random().below(10);
  const Kind kind = dice < 5 ? Kind::kCreate : dice < 8 ? Kind::kDelete : Kind::kRename;
  const size_t number = operations_.size();
  operations_.push_back({.kind = kind});
  Transaction transaction;
  transaction.queries = {{kTexts[static_cast<size_t>(kind)],
                          {{"name", any_name()}, {"new_name", any_name()}, {"number", integer(number)}}}};
  transaction.is_explicit = random().chance(0.4);
  write(client, "changes", std::move(transaction), [this, number](const Completion& completion) {
    Operation& o = operations_[number];
    o.outcome = completion.outcome;
    if (o.outcome != Outcome::kCommitted) return;
    for (size_t row = 0; row < completion.results[0].size(); row++)
      o.deleted.push_back(integer_at(completion.results[0], row, 0));
  });
}

void UniqueWorkload::inspect(const GraphView& view, const std::string& where) {
  const graph::IndexId index = name_index(view);
  if (index == graph::kNoToken) return;
  const auto key = view.catalog().property_key("name");
  if (!key) return report().violation(where + ": nothing has a name");
  std::map<std::string, NodeId> seen;
  for (NodeId node : nodes_of(view, "User")) {
    const graph::Value value = view.node_property(node, *key);
    if (value.type() != graph::ValueType::kString) {
      report().violation(fmt::format("{}: a user without a name", where));
      continue;
    }
    const std::string name(value.as_string());
    if (!seen.emplace(name, node).second) report().violation(fmt::format("{}: {} is there twice", where, name));
    const std::vector<NodeId> found = find_users(view, name);
    if (found.size() != 1 || found[0] != node) {
      report().violation(fmt::format("{}: the index gives {} nodes for {}", where, found.size(), name));
    }
  }
  if (view.index_entries(index) != seen.size()) {
    report().violation(
        fmt::format("{}: the index has {} entries for {} nodes", where, view.index_entries(index), seen.size()));
  }
}

void UniqueWorkload::check_end(const GraphView& view) {
  std::map<int64_t, int> times;                       // by user: as itself or as a tombstone
  std::map<int64_t, std::vector<int64_t>> deletions;  // by operation
  for (NodeId node : nodes_of(view, "User")) times[integer_property(view, node, "number")]++;
  for (NodeId node : nodes_of(view, "Tombstone")) {
    const int64_t user = integer_property(view, node, "user");
    times[user]++;
    deletions[integer_property(view, node, "deleted_by")].push_back(user);
  }
  for (int64_t number = 0; number < std::ssize(operations_); number++) {
    const Operation& o = operations_[static_cast<size_t>(number)];
    if (deletions[number].size() > 1 || (o.outcome != Outcome::kUnknown && deletions[number] != o.deleted)) {
      report().violation(fmt::format("operation {} has deleted the users {}, and its client was told {}", number,
                                     deletions[number], o.deleted));
    }
    if (o.kind != Kind::kCreate) continue;
    if (times[number] > 1) report().violation(fmt::format("user {} was created or deleted twice", number));
    if (o.outcome == Outcome::kFailed && times[number] > 0)
      report().violation(fmt::format("creating user {} failed and yet it happened", number));
    if (o.outcome == Outcome::kCommitted && times[number] == 0)
      report().violation(fmt::format("user {}, whose creation was acknowledged, is lost", number));
  }
}

}  // namespace graft::sim
