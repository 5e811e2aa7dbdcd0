#include "sim/workloads/stored_model.h"

#include <set>

#include <fmt/format.h>

#include "sim/checkers/roots.h"
#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

constexpr const char* kModelDatabase = "modelled";

constexpr const char* kModelSetUp[] = {
    "CREATE DATABASE modelled IF NOT EXISTS",
    "MERGE (t:Tally) ON CREATE SET t.items = 0",
    ("CALL apoc.trigger.add('count', 'WITH [n IN $createdNodes WHERE n:Item] AS made, [n IN $deletedNodes WHERE "
     "n:Item] AS gone WHERE made + gone <> [] MATCH (t:Tally) SET t.items = t.items + size(made) - size(gone) FOREACH "
     "(n IN made | SET n.stamps = coalesce(n.stamps, 0) + 1)', {})"),
    ("CALL apoc.trigger.add('log', 'UNWIND $createdNodes AS n WITH n WHERE n:Item AND $metaData.undo IS NULL CREATE "
     "(:Log {number: n.number})', {phase: 'after'})"),
};

constexpr const char* kModelCreate =
    "CALL db.history.window() YIELD lastTxId CALL apoc.trigger.list() YIELD name, state WHERE name = 'log' CREATE "
    "(:Item {number: $number}) WITH * WHERE state <> 'stopped' CREATE (:Due {number: $number, after: lastTxId})";
constexpr const char* kModelSubmit =
    "CALL apoc.periodic.submit('job', 'CREATE (:Log {number: $number})', {params: {number: $number}}) YIELD name "
    "CREATE (:Due {number: $number})";
constexpr const char* kModelUndo =
    "CALL db.history() YIELD txId, nodesDeleted WHERE nodesDeleted > 0 WITH txId LIMIT 1 "
    "CALL db.undo(txId, {afterTriggers: 'fire'}) YIELD nodesRestored RETURN nodesRestored";
// A trigger owes nothing for the commits that a restore, an erasure or the time limit has taken from the history.
constexpr const char* kModelResume =
    "CALL db.history.window() YIELD earliestTxId CALL apoc.trigger.list() YIELD name AS listed, state, lostCommits "
    "WHERE listed = 'log' AND state <> 'active' "
    "CALL (lostCommits) { WITH * WHERE lostCommits > 0 CALL apoc.trigger.skip('log') YIELD name FINISH } "
    "CALL apoc.trigger.resume('log') YIELD name MATCH (d:Due) WHERE d.after < earliestTxId "
    "AND NOT EXISTS { (:Log {number: d.number}) } SET d.excused = true";
constexpr const char* kModelResumeJobs = "CALL apoc.periodic.resume('job')";

constexpr std::pair<uint64_t, const char*> kModelSteps[] = {
    // with their percentages
    {32, kModelCreate},
    {10, "MATCH (n:Item) WITH n ORDER BY n.number DESC LIMIT 1 DELETE n"},
    {10, kModelUndo},
    {10, kModelSubmit},
    {8, "CALL apoc.trigger.pause('log')"},
    {15, kModelResume},
    {3, kModelResumeJobs},
    {4, "CALL db.snapshot.create('kept')"},
    {3, "CALL db.snapshot.restore('kept')"},
    {2, "CALL db.snapshot.drop('kept')"},
    {2, "CREATE OR REPLACE DATABASE modelled2 AS COPY OF modelled"},
    {1, "CALL db.erasure.run(0)"},
};

std::optional<std::string> check_modelled_graph(const graph::GraphView& view) {
  const std::vector<graph::NodeId> tallies = nodes_of(view, "Tally");
  if (tallies.empty()) return std::nullopt;
  const std::vector<graph::NodeId> items = nodes_of(view, "Item");
  if (const int64_t counted = integer_property(view, tallies[0], "items"); counted != std::ssize(items))
    return fmt::format("the trigger has counted {} of {} items", counted, items.size());
  for (const graph::NodeId item : items) {
    if (const int64_t stamps = integer_property(view, item, "stamps"); stamps != 1)
      return fmt::format("item {} has {} stamps", integer_property(view, item, "number"), stamps);
  }
  std::set<int64_t> due;
  for (const graph::NodeId node : nodes_of(view, "Due")) due.insert(integer_property(view, node, "number"));
  for (const graph::NodeId log : nodes_of(view, "Log")) {
    if (const int64_t number = integer_property(view, log, "number"); due.erase(number) == 0)
      return fmt::format("the number {} was logged twice, or without being due", number);
  }
  return std::nullopt;
}

}  // namespace

bool StoredModel::is_set_up() const { return set_up_steps_ == std::size(kModelSetUp); }

Transaction StoredModel::next_transaction() {
  if (!is_set_up())
    return {.queries = {{kModelSetUp[set_up_steps_]}}, .database = set_up_steps_ == 0 ? "system" : kModelDatabase};
  size_t step = 0;
  for (uint64_t dice = random_.below(100); dice >= kModelSteps[step].first; ++step) dice -= kModelSteps[step].first;
  const std::string text = kModelSteps[step].second;
  Transaction transaction{.queries = {{text, {{"number", integer(++number_)}}}}, .database = kModelDatabase};
  if (text == kModelUndo) transaction.metadata.emplace_back("undo", graph::Value::boolean(true));
  return transaction;
}

void StoredModel::note_outcome(Outcome outcome) {
  if (!is_set_up() && outcome == Outcome::kCommitted) ++set_up_steps_;
}

Transaction StoredModel::settling_transaction() {
  const Query owed{
      "MATCH (d:Due) WHERE d.excused IS NULL AND NOT EXISTS { (:Log {number: d.number}) } RETURN count(d)"};
  return {.queries = {{kModelResume}, {kModelResumeJobs}, owed}, .is_explicit = true, .database = kModelDatabase};
}

std::optional<std::string> StoredModel::check(const graph::GraphView& view) {
  for (const graph::DatabaseNo root : whole_roots(view)) {
    const graph::GraphView own(view.version().in(root));
    if (const auto violation = check_modelled_graph(own); violation && !own.pin_cancelled())
      return fmt::format("in graph {}, {}", root, *violation);
  }
  return std::nullopt;
}

}  // namespace graft::sim
