#include "sim/workloads/stored.h"

#include <map>

#include <fmt/format.h>

#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

constexpr int kStoredClients = 4;
constexpr Duration kStoredAuditTime = std::chrono::seconds(40), kStoredAuditInterval = std::chrono::milliseconds(200);
constexpr const char* kCreateStoredItem = "CREATE (:Item {number: $number})";

struct TriggerTally {
  int64_t commits = 0, sum = 0;
  bool operator==(const TriggerTally&) const = default;
};

TriggerTally tally_of_trigger(const graph::GraphView& view, std::string_view label) {
  const std::vector<graph::NodeId> counters = nodes_of(view, label);
  if (counters.empty()) return {};
  return {integer_property(view, counters[0], "commits"), integer_property(view, counters[0], "sum")};
}

}  // namespace

StoredWorkload::StoredWorkload(SimCluster& cluster, uint64_t seed) : Workload(cluster, seed, kStoredClients) {}

std::vector<std::string> StoredWorkload::set_up() const {
  const auto counting = [](std::string_view phase) {
    return fmt::format(
        "CALL apoc.trigger.add('{0}', 'WITH $assignedNodeProperties.number[0].new AS number WHERE number IS NOT NULL "
        "MERGE (c:{0}) SET c.commits = coalesce(c.commits, 0) + 1, c.sum = coalesce(c.sum, 0) + number', "
        "{{phase: '{0}'}})",
        phase);
  };
  return {counting("before"), counting("after")};
}

void StoredWorkload::operate(int client) {
  const uint64_t dice = random().below(40);
  Transaction transaction{.is_explicit = random().chance(0.4)};
  const size_t number = outcomes_.size();
  outcomes_.push_back(Outcome::kUnknown);
  std::string text = kCreateStoredItem;
  if (dice < 2) {
    text = fmt::format("CALL apoc.periodic.submit('job' + $number, '{}', {{params: {{number: $number}}}})", text);
  } else if (dice == 2) {
    text += fmt::format(
        " CREATE (:Countdown {{id: {0}, left: 3}}) WITH 1 AS one CALL apoc.periodic.countdown('countdown{0}', "
        "'MATCH (c:Countdown {{id: {0}}}) SET c.left = c.left - 1 RETURN c.left', {1}) YIELD name RETURN name",
        number, random().below(2));
  } else if (dice < 6) {
    text = fmt::format("CALL () {{ {} }} IN TRANSACTIONS", text);
    transaction = {.in_batches = true};
  } else if (dice < 9) {
    text += " WITH 1 AS one UNWIND range(1, 40) AS i CREATE (:Padding {text: 'enough for a commit in parts ' + i})";
  }
  transaction.queries = {{text, {{"number", integer(number)}}}};
  write(client, dice < 3 ? "jobs" : "items", std::move(transaction),
        [this, number](const Completion& completion) { outcomes_[number] = completion.outcome; });
}

void StoredWorkload::inspect(const graph::GraphView& view, const std::string& where) {
  TriggerTally items;
  for (const graph::NodeId item : nodes_of(view, "Item")) {
    ++items.commits;
    items.sum += integer_property(view, item, "number");
  }
  const TriggerTally before = tally_of_trigger(view, "before"), after = tally_of_trigger(view, "after");
  if (before == items && (after == items || after.commits < items.commits)) return;
  report().violation(
      fmt::format("{}: of {} commits with the sum {}, the triggers have counted {} with {} and {} with {}", where,
                  items.commits, items.sum, before.commits, before.sum, after.commits, after.sum));
}

void StoredWorkload::start_audit() {
  open_audit_step();
  await_background_work(cluster().scheduler().now() + kStoredAuditTime);
}

void StoredWorkload::await_background_work(Duration deadline) {
  // A job stays failed if a full disk has refused its temporary files. An operator would resume that job too.
  const Query resume{
      "CALL apoc.periodic.list() YIELD name AS job, state, error WHERE state = 'failed' AND error CONTAINS "
      "'(temp_directory)' CALL apoc.periodic.resume(job) YIELD name RETURN name"};
  const Query backlog{
      "CALL apoc.periodic.list() YIELD state WHERE state <> 'done' WITH count(*) AS jobs OPTIONAL MATCH (c:after) "
      "RETURN jobs, COUNT { (:Item) } - coalesce(c.commits, 0)"};
  const Transaction audit{.queries = {backlog, resume}, .is_explicit = true};
  driver(0).execute(audit, [this, deadline](const Completion& completion) {
    if (completion.outcome == Outcome::kCommitted) {
      const int64_t jobs = integer_at(completion.results[0], 0, 0), commits = integer_at(completion.results[0], 0, 1);
      if (jobs == 0 && commits == 0) return close_audit_step();
      if (cluster().scheduler().now() > deadline)
        return report().violation(fmt::format("{} jobs are not done, and the trigger lacks {} commits", jobs, commits));
    }
    cluster().scheduler().after(kStoredAuditInterval, [this, deadline] { await_background_work(deadline); });
  });
}

void StoredWorkload::check_end(const graph::GraphView& view) {
  std::map<int64_t, int> times;
  for (const graph::NodeId item : nodes_of(view, "Item")) times[integer_property(view, item, "number")]++;
  for (size_t number = 0; number < outcomes_.size(); number++) {
    const int found = times[static_cast<int64_t>(number)];
    if (found > (outcomes_[number] == Outcome::kFailed ? 0 : 1) ||
        (found == 0 && outcomes_[number] == Outcome::kCommitted))
      report().violation(fmt::format("item {} exists {} times", number, found));
  }
  for (const graph::NodeId countdown : nodes_of(view, "Countdown")) {
    if (const int64_t left = integer_property(view, countdown, "left"); left != 0)
      report().violation(fmt::format("a countdown has ended at {}", left));
  }
}

}  // namespace graft::sim
