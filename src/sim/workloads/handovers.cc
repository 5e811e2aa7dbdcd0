#include "sim/workloads/handovers.h"

#include <fmt/format.h>

#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

constexpr int kHandoverClients = 7;
constexpr int64_t kAlteredNodes = 6;

}  // namespace

HandoversWorkload::HandoversWorkload(SimCluster& cluster, uint64_t seed) : Workload(cluster, seed, kHandoverClients) {}

std::vector<std::string> HandoversWorkload::set_up() const {
  return {"CREATE DATABASE typed IF NOT EXISTS",
          "USE typed CALL db.createVertexLabel('Typed', 'id', 'id', 'INT64', false)",
          fmt::format("USE typed UNWIND range(1, {}) AS i MERGE (:Typed {{id: i}})", kAlteredNodes),
          "CREATE DATABASE quiet IF NOT EXISTS OPTIONS {txLogEnrichment: 'DIFF'}",
          "USE quiet MERGE (:Old {id: 1})-[:KNOWS]->(:Old {id: 2})",
          "USE quiet MERGE (:New)",
          "CREATE DATABASE erased IF NOT EXISTS"};
}

void HandoversWorkload::operate(int client) {
  if (cluster().scheduler().now() >= next_handover_) hand_over();
  switch (client) {
    case 0: return alter_label(client);
    case 1: return administer(client);
    case 2: return read_or_wait(client);
    case 3:
    case 4: return map_objects(client);
    default: return create(client);
  }
}

void HandoversWorkload::hand_over() {
  const int leader = cluster().leader();
  if (leader < 0) return;
  next_handover_ = Duration::max();
  cluster().transfer(leader, 0, [this](const Status& status) {
    if (status.ok()) report().count(kHandovers);
    // A long rest lets a member of higher priority take over.
    const uint64_t rest_ms = random().chance(0.1) ? 4000 : random().between(100, 500);
    next_handover_ = cluster().scheduler().now() + std::chrono::milliseconds(rest_ms);
  });
}

void HandoversWorkload::expect_success(int client, const std::string& what, Transaction transaction,
                                       std::optional<int64_t> answer) {
  const std::string text = transaction.queries[0].text;
  execute(client, what, std::move(transaction), [this, text, answer](const Completion& ended) {
    if (ended.outcome != Outcome::kCommitted || ended.attempts > 1)
      return report().violation(fmt::format("'{}' failed or was retried: {} {}", text, ended.status, ended.message));
    if (answer && integer_at(ended.results[0], 0, 0) != *answer)
      report().violation(fmt::format("'{}' answered {}", text, integer_at(ended.results[0], 0, 0)));
  });
}

// Each of these transactions creates two nodes.
void HandoversWorkload::create(int client) {
  const Transaction kinds[] = {
      {.queries = {{"CREATE (:Made), (:Made)"}}},
      {.queries = {{"CREATE (:Made)"}, {"CREATE (:Made) WITH 1 AS one CALL db.awaitIndexes() RETURN one"}},
       .is_explicit = true},
      {.queries = {{"CREATE (:Made) WITH 1 AS one CALL db.awaitIndexes() CREATE (:Made)"}}},
      {.queries = {{"UNWIND [1, 2] AS i CALL () { CREATE (:Made) } IN TRANSACTIONS OF 1 ROW RETURN i"}},
       .in_batches = true},
      {.queries = {{"CALL apoc.periodic.iterate('UNWIND [1, 2] AS i RETURN i', 'CREATE (:Made)', {batchSize: 1})"}},
       .in_batches = true}};
  created_ += 2;
  expect_success(client, "writes", kinds[random().below(std::size(kinds))]);
}

// The transaction pauses for longer than a handover takes, and relies on the id and the random number that it has seen.
// Each client has its own label, so the earlier answers stay the same.
void HandoversWorkload::map_objects(int client) {
  const std::string label = fmt::format("Made:Mapped{}_{}", client, created_ / 40);  // now and then a new block of ids
  const auto seen = [](const std::vector<Rows>& earlier) {
    return graph::Map{{"id", integer(integer_at(earlier[1], 0, 0))}, {"luck", integer(integer_at(earlier[1], 0, 1))}};
  };
  created_ += 2;
  expect_success(
      client, "mapped objects",
      {.queries =
           {{"UNWIND range(1, 5) AS i RETURN i, rand()"},
            {fmt::format("CREATE (n:{} {{luck: toInteger(rand() * 1e9)}}) RETURN id(n), n.luck, timestamp()", label)},
            {"MATCH (n) WHERE id(n) = $id AND n.luck = $luck CREATE (n)-[r:HAS]->(:Made) RETURN id(r)", {}, seen}},
       .is_explicit = true,
       .longest_pause = std::chrono::milliseconds(300)});
}

void HandoversWorkload::alter_label(int client) {
  has_field_ = !has_field_;
  const char* text = has_field_ ? "CALL db.alterLabelAddFields('vertex', 'Typed', ['extra', 'INT64', 7, true])"
                                : "CALL db.alterLabelDelFields('vertex', 'Typed', ['extra'])";
  expect_success(client, "bulk changes", {.queries = {{text}}, .database = "typed"}, kAlteredNodes);
}

void HandoversWorkload::administer(int client) {
  constexpr const char* kCommands[] = {"CREATE DATABASE copied AS COPY OF quiet AT 1",
                                       "USE copied CREATE CONSTRAINT FOR (o:Old) REQUIRE o.id IS UNIQUE",
                                       "CALL db.bolt.releaseFormat() RETURN 1", "DROP DATABASE copied WAIT"};
  const char* text =
      random().chance(0.03) ? "USE erased CALL db.erasure.run(0)" : kCommands[commands_++ % std::size(kCommands)];
  expect_success(client, "commands", {.queries = {{text}}});
}

void HandoversWorkload::read_or_wait(int client) {
  const char* text = random().chance(0.3) ? "CALL db.cdc.wait('', [], 0.3)" : "MATCH (n) RETURN count(n)";
  expect_success(client, "reads",
                 {.queries = {{text}},
                  .is_explicit = random().chance(0.5),
                  .read_only = random().chance(0.3),
                  .database = "quiet"});
}

void HandoversWorkload::check_end(const graph::GraphView& view) {
  if (const size_t found = nodes_of(view, "Made").size(); found != created_)
    report().violation(fmt::format("{} nodes were created, but {} exist", created_, found));
}

}  // namespace graft::sim
