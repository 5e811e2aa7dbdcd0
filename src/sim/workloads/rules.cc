#include "sim/workloads/rules.h"

#include <map>

#include <fmt/format.h>

#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

constexpr int kRuleClients = 7;
constexpr uint64_t kRuledParts = 6;

// Every version of the graph type has the same meaning, so that a replacement must leave no gap.
std::string ruled_graph_type(uint64_t version) {
  return fmt::format(
      "ALTER CURRENT GRAPH TYPE SET {{ (:Part)-[:IN =>]->(:Part), "
      "CONSTRAINT funded FOR (p:Part) REQUIRE p.balance + {0} >= {0}, "
      "CONSTRAINT FOR (p:Part) REQUIRE COUNT {{ (p)-[:IN]->() }} <= 1, "
      "CONSTRAINT FOR (p:Leaf) REQUIRE COUNT {{ (p)-[:IN]->() }} >= 1, "
      "CONSTRAINT tree{0} FOR p = ()-[:IN]->+() REQUIRE acyclic(p) }}",
      version);
}

std::vector<graph::NodeId> parents_of_part(const graph::GraphView& view, graph::NodeId node) {
  std::vector<graph::NodeId> parents;
  graph::NeighbourCursor cursor;
  view.expand(node, graph::Direction::kOutgoing, {}, &cursor);
  for (graph::NeighbourRun run; cursor.next(&run);)
    for (uint32_t i = 0; i < run.count; ++i) parents.push_back(run.neighbour(i));
  return parents;
}

}  // namespace

RulesWorkload::RulesWorkload(SimCluster& cluster, uint64_t seed) : Workload(cluster, seed, kRuleClients) {}

std::vector<std::string> RulesWorkload::set_up() const {
  return {
      ruled_graph_type(0),
      fmt::format("UNWIND range(0, {}) AS id MERGE (p:Part {{id: id}}) ON CREATE SET p.balance = 0", kRuledParts - 1)};
}

void RulesWorkload::operate(int client) {
  const uint64_t dice = random().below(20);
  if (dice < 7) return transfer(client);
  if (dice < 19) return reshape(client);
  Transaction transaction;
  transaction.queries = {{ruled_graph_type(random().below(3)), {}}};
  write(client, "graph types", std::move(transaction), [this](const Completion& completion) {
    if (completion.status.ends_with("ConstraintCreationFailed")) report().violation(completion.message);
  });
}

void RulesWorkload::transfer(int client) {
  const int64_t amount = random().chance(0.4) ? 2 : -1 - static_cast<int64_t>(random().below(2));
  Transaction transaction;
  transaction.queries = {
      {"MATCH (p:Part {id: $id}) SET p.balance = p.balance + $amount, p.note = $note",
       {{"id", integer(random().below(2))}, {"amount", integer(amount)}, {"note", name_value(random().below(8))}}}};
  transaction.is_explicit = random().chance(0.7);
  write(client, "transfers", std::move(transaction), [this, amount](const Completion& completion) {
    if (amount > 0 && completion.status.ends_with("ConstraintValidationFailed"))
      report().violation("a deposit was refused: " + completion.message);
    if (completion.outcome == Outcome::kFailed) return;
    const bool is_certain = completion.outcome == Outcome::kCommitted;
    if (is_certain || amount < 0) least_total_ += amount;
    if (is_certain || amount > 0) most_total_ += amount;
  });
}

// Long notes make a commit take the routes of large transactions.
void RulesWorkload::reshape(int client) {
  constexpr const char* kLink = "MATCH (a:Part {id: $a}), (b:Part {id: $b}) CREATE (a)-[:IN {note: $note}]->(b)";
  constexpr const char* kTexts[] = {kLink,
                                    kLink,
                                    kLink,
                                    "MATCH (:Part {id: $a})-[r:IN]->() DELETE r",
                                    "MATCH (a:Part {id: $a}) SET a:Leaf, a.note = $note",
                                    "MATCH (a:Part {id: $a}) REMOVE a:Leaf WITH a MATCH (a)-[r:IN]->() DELETE r"};
  Transaction transaction;
  transaction.is_explicit = random().chance(0.7);
  for (uint64_t left = transaction.is_explicit ? 1 + random().below(3) : 1; left > 0; --left) {
    transaction.queries.push_back({kTexts[random().below(std::size(kTexts))],
                                   {{"a", integer(random().below(kRuledParts))},
                                    {"b", integer(random().below(kRuledParts))},
                                    {"note", name_value(random().below(8))}}});
  }
  write(client, "links", std::move(transaction), [](const Completion&) {});
}

void RulesWorkload::inspect(const graph::GraphView& view, const std::string& where) {
  std::map<graph::NodeId, graph::NodeId> parent_of;
  for (const graph::NodeId node : nodes_of(view, "Part")) {
    const std::vector<graph::NodeId> parents = parents_of_part(view, node);
    if (parents.size() > 1) report().violation(fmt::format("{}: node {} has {} parents", where, node, parents.size()));
    if (!parents.empty()) parent_of[node] = parents[0];
    if (integer_property(view, node, "balance") < 0)
      report().violation(fmt::format("{}: node {} is overdrawn", where, node));
  }
  for (const graph::NodeId leaf : nodes_of(view, "Leaf"))
    if (!parent_of.contains(leaf)) report().violation(fmt::format("{}: leaf {} has no parent", where, leaf));
  for (const auto& [start, parent] : parent_of) {
    graph::NodeId node = parent;
    for (uint64_t steps = 0; steps < kRuledParts && node != start && parent_of.contains(node); ++steps)
      node = parent_of.at(node);
    if (node == start) report().violation(fmt::format("{}: node {} lies on a cycle", where, start));
  }
}

void RulesWorkload::check_end(const graph::GraphView& view) {
  int64_t total = 0;
  for (const graph::NodeId node : nodes_of(view, "Part")) total += integer_property(view, node, "balance");
  if (total < least_total_ || total > most_total_)
    report().violation(fmt::format("the balances add up to {}, and not to {} to {}", total, least_total_, most_total_));
}

}  // namespace graft::sim
