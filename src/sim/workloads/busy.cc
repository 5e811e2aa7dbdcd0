#include "sim/workloads/busy.h"

#include <fmt/format.h>

#include "sim/checkers/progress.h"
#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

constexpr int kBusyClients = 7;
constexpr int64_t kFirstCounters = 8, kMostCounters = 40;

int64_t sum_of(const graph::GraphView& view, std::string_view label, std::string_view key) {
  int64_t sum = 0;
  for (const graph::NodeId node : nodes_of(view, label)) sum += integer_property(view, node, key);
  return sum;
}

}  // namespace

BusyWorkload::BusyWorkload(SimCluster& cluster, uint64_t seed)
    : Workload(cluster, seed, kBusyClients), counters_(kFirstCounters) {}

std::vector<std::string> BusyWorkload::set_up() const {
  return {"CREATE INDEX jobs IF NOT EXISTS FOR (j:Job) ON (j.due)", "MERGE (b:Barn) ON CREATE SET b.visits = 0",
          fmt::format("UNWIND range(0, {}) AS n MERGE (c:Counter {{number: n}}) ON CREATE SET c.visits = 0, c.ever = 0",
                      kFirstCounters - 1)};
}

void BusyWorkload::operate(int client) {
  if (random().chance(client < 2 ? 0.6 : 0.02)) return harvest(client);
  const uint64_t dice = random().below(10);
  dice < 6 ? visit(client) : dice < 8 ? add_job(client) : take_job(client);
}

void BusyWorkload::contend(int client, const std::string& what, Transaction transaction, Done done) {
  if (transaction.is_explicit && random().chance(0.04))
    transaction.dies_after = random().chance(0.5) ? Duration::zero() : 3 * kReservationTimeout;
  if (transaction.is_explicit && random().chance(0.04))
    transaction.queries[0].text = lengthened(transaction.queries[0].text);
  auto judge = [this, what, statements = transaction.queries.size(), done = std::move(done)](const Completion& ended) {
    if (const std::optional<std::string> starved = check_progress(statements, ended, kReservationTimeout))
      cluster().ignores_reservations() ? report().count(kStarved) : report().violation(what + ": " + *starved);
    if (statements > 1) report().count(fmt::format("transactions with {} conflicts", ended.conflicts.size()));
    if (done != nullptr) done(ended);
  };
  write(client, what, std::move(transaction), std::move(judge));
}

void BusyWorkload::harvest(int client) {
  Transaction transaction;
  const uint64_t dice = random().below(10);
  transaction.is_explicit = dice < 6;
  transaction.in_batches = dice == 9;
  if (dice < 3) {
    // The client has seen the sum, so the server cannot repeat the transaction if the sum has changed.
    const auto sum = [](const std::vector<Rows>& earlier) {
      return graph::Map{{"sum", integer(integer_at(earlier[0], 0, 0))}};
    };
    transaction.queries = {{"MATCH (c:Counter) RETURN sum(c.visits)"},
                           {"MATCH (b:Barn) SET b.visits = b.visits + $sum", {}, sum},
                           {"MATCH (c:Counter) SET c.visits = 0"}};
  } else if (transaction.in_batches) {
    transaction.queries = {
        {"MATCH (c:Counter) CALL (c) { MATCH (b:Barn) SET b.visits = b.visits + c.visits SET c.visits = 0 } "
         "IN TRANSACTIONS OF 12 ROWS"}};
  } else {
    transaction.queries = {
        {"MATCH (c:Counter) WITH c, c.visits AS visits SET c.visits = 0 WITH sum(visits) AS visits "
         "MATCH (b:Barn) SET b.visits = b.visits + visits RETURN visits"}};
  }
  contend(client, "harvests", std::move(transaction));
}

// Sometimes visits a new counter, which a running harvest has not read.
void BusyWorkload::visit(int client) {
  if (counters_ < kMostCounters && random().chance(0.05)) ++counters_;
  const uint64_t number = random().chance(0.3) ? counters_ - 1 : random().below(counters_);
  Transaction transaction;
  transaction.queries = {
      {"MERGE (c:Counter {number: $number}) ON CREATE SET c.visits = 0, c.ever = 0 "
       "SET c.visits = c.visits + 1, c.ever = c.ever + 1 RETURN c.visits",
       {{"number", integer(number)}}}};
  transaction.is_explicit = random().chance(0.4);
  contend(client, "visits", std::move(transaction), [this](const Completion& completion) {
    visits_committed_ += completion.outcome == Outcome::kCommitted ? 1 : 0;
    visits_unknown_ += completion.outcome == Outcome::kUnknown ? 1 : 0;
  });
}

void BusyWorkload::add_job(int client) {
  Transaction transaction;
  transaction.queries = {{"CREATE (:Job {due: $due})", {{"due", integer(++jobs_)}}}};
  transaction.is_explicit = random().chance(0.3);
  contend(client, "new jobs", std::move(transaction));
}

void BusyWorkload::take_job(int client) {
  Transaction transaction;
  transaction.queries = {
      {"MATCH (j:Job) WHERE j.due > 0 WITH j, j.due AS due ORDER BY due LIMIT 1 SET j.due = -due RETURN due"}};
  transaction.is_explicit = random().chance(0.8);
  contend(client, "jobs taken", std::move(transaction), [this](const Completion& completion) {
    if (completion.outcome != Outcome::kCommitted || completion.results[0].empty()) return;
    const int64_t job = integer_at(completion.results[0], 0, 0);
    if (++takers_[job] > 1) report().violation(fmt::format("job {} was taken twice", job));
  });
}

void BusyWorkload::inspect(const graph::GraphView& view, const std::string& where) {
  const int64_t ever = sum_of(view, "Counter", "ever"), standing = sum_of(view, "Counter", "visits"),
                harvested = sum_of(view, "Barn", "visits");
  if (standing + harvested != ever) {
    report().violation(fmt::format("{}: of {} visits, {} are in the counters and {} were harvested", where, ever,
                                   standing, harvested));
  }
}

void BusyWorkload::check_end(const graph::GraphView& view) {
  const int64_t ever = sum_of(view, "Counter", "ever");
  if (ever < visits_committed_ || ever > visits_committed_ + visits_unknown_) {
    report().violation(fmt::format("{} visits were counted; {} were acknowledged, and {} more may have happened", ever,
                                   visits_committed_, visits_unknown_));
  }
  for (const graph::NodeId job : nodes_of(view, "Job")) {
    if (const int64_t due = integer_property(view, job, "due"); takers_.contains(due))
      report().violation(fmt::format("job {} was taken and is still in the queue", due));
  }
}

}  // namespace graft::sim
