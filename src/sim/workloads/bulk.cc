#include "sim/workloads/bulk.h"

#include <algorithm>

#include <fmt/format.h>

#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

constexpr int kBulkClients = 6;
constexpr size_t kCellsPerLabel = 24;  // keeps sweeps small
constexpr size_t kBatchRows = 2;

}  // namespace

BulkWorkload::BulkWorkload(SimCluster& cluster, uint64_t seed) : Workload(cluster, seed, kBulkClients) {}

std::vector<std::string> BulkWorkload::set_up() const { return {"MERGE (t:Tally) ON CREATE SET t.cells = 0"}; }

size_t BulkWorkload::group() const { return cells_.size() / kCellsPerLabel; }

void BulkWorkload::operate(int client) {
  if (random().chance(client == 0 ? 0.8 : 0.03)) return sweep(client);
  random().chance(0.15) ? create_in_batches(client) : create(client);
}

void BulkWorkload::create(int client) {
  const size_t number = cells_.size();
  Transaction transaction;
  transaction.queries = {{fmt::format("CREATE (:Cell{} {{number: $number}})", group()), {{"number", integer(number)}}}};
  transaction.is_explicit = random().chance(0.2);
  cells_.push_back({.group = group()});
  write(client, "cells", std::move(transaction), [this, number](const Completion& completion) {
    Cell& cell = cells_[number];
    cell.outcome = completion.outcome;
    if (cell.outcome != Outcome::kCommitted) return;
    cell.earliest = completion.leader_changed ? 0 : completion.index;
    cell.latest = completion.index;
  });
}

void BulkWorkload::create_in_batches(int client) {
  const size_t first = cells_.size(), count = random().between(3, 6), own_group = group();
  Transaction transaction;
  transaction.queries = {{fmt::format("UNWIND range($first, $last) AS number CALL (number) {{ "
                                      "MATCH (t:Tally) SET t.cells = t.cells + 1 "
                                      "CREATE (:Cell{}:Batched {{number: number}}) }} IN TRANSACTIONS OF {} ROWS "
                                      "RETURN number",
                                      own_group, kBatchRows),
                          {{"first", integer(first)}, {"last", integer(first + count - 1)}}}};
  transaction.in_batches = true;
  for (size_t i = 0; i < count; i++)
    cells_.push_back({.group = own_group, .follows = i > 0, .shares_batch = i % kBatchRows != 0});
  write(client, "statements in batches", std::move(transaction), [this, first, count](const Completion& completion) {
    for (size_t number = first; number < first + count; number++) {
      cells_[number].outcome = completion.outcome;
      if (completion.outcome == Outcome::kCommitted) cells_[number].latest = completion.index;
    }
    if (completion.outcome == Outcome::kCommitted && completion.results[0].size() != count) {
      report().violation(
          fmt::format("the batches of {} cells from {} returned {} rows", count, first, completion.results[0].size()));
    }
  });
}

void BulkWorkload::sweep(int client) {
  const size_t mark = sweeps_.size();
  Transaction transaction;
  transaction.queries = {
      {fmt::format("MATCH (c:Cell{}) SET c.marks = coalesce(c.marks, []) + $mark RETURN count(*)", group()),
       {{"mark", integer(mark)}}}};
  transaction.is_explicit = random().chance(0.15);
  sweeps_.push_back({.group = group()});
  write(client, "sweeps", std::move(transaction), [this, mark](const Completion& completion) {
    sweeps_[mark].outcome = completion.outcome;
    if (completion.outcome != Outcome::kCommitted) return;
    sweeps_[mark].earliest = completion.leader_changed ? 0 : completion.index;
    sweeps_[mark].latest = completion.index;
    sweeps_[mark].counted = integer_at(completion.results[0], 0, 0);
  });
}

void BulkWorkload::inspect(const graph::GraphView& view, const std::string& where) {
  for (const graph::NodeId tally : nodes_of(view, "Tally")) {
    const int64_t tallied = integer_property(view, tally, "cells"), there = std::ssize(nodes_of(view, "Batched"));
    if (tallied != there)
      report().violation(fmt::format("{}: batches have made {} cells, and their tally is {}", where, there, tallied));
  }
}

void BulkWorkload::check_end(const graph::GraphView& view) {
  for (size_t g = 0; g <= group(); g++) {
    for (const graph::NodeId node : nodes_of(view, fmt::format("Cell{}", g))) {
      const int64_t number = integer_property(view, node, "number");
      if (number < 0 || number >= std::ssize(cells_))
        return report().violation(fmt::format("nobody has created cell {}", number));
      Cell& cell = cells_[static_cast<size_t>(number)];
      cell.times++;
      cell.marks = integers_of(property_of(view, node, "marks"));
    }
  }
  for (size_t number = 0; number < cells_.size(); number++) check_cell(number);
  for (size_t mark = 0; mark < sweeps_.size(); mark++) check_sweep(mark);
}

void BulkWorkload::check_cell(size_t number) {
  const Cell& cell = cells_[number];
  const auto violation = [&](const char* what) { report().violation(fmt::format("cell {} {}", number, what)); };
  if (cell.times > 1) violation("was created more than once");
  if (cell.times == 0 && cell.outcome == Outcome::kCommitted) violation("was acknowledged and is lost");
  if (cell.times > 0 && cell.outcome == Outcome::kFailed) violation("failed and yet is there");
  if (!cell.follows) return;
  const Cell& before = cells_[number - 1];
  if (cell.times > 0 && before.times == 0) violation("is there without the one before it in its statement");
  if (cell.times == 0 && before.times > 0 && cell.shares_batch) violation("is missing from a batch that committed");
}

void BulkWorkload::check_sweep(size_t number) {
  const Sweep& sweep = sweeps_[number];
  const auto times_marked = [&](const Cell& cell) {
    return std::ranges::count(cell.marks, static_cast<int64_t>(number));
  };
  // A sweep that marked nothing has no commit. Any other sweep committed after the cells that it marked.
  const bool placed = sweep.outcome == Outcome::kCommitted && sweep.counted > 0;
  raft::LogIndex earliest = placed ? sweep.earliest : 0;
  int64_t marked = 0;
  for (const Cell& cell : cells_) {
    if (cell.group != sweep.group || times_marked(cell) == 0) continue;
    marked++;
    earliest = std::max(earliest, cell.earliest);
  }
  if (sweep.outcome != Outcome::kUnknown && marked != sweep.counted)
    report().violation(
        fmt::format("sweep {} has marked {} cells, and its client was told {}", number, marked, sweep.counted));
  for (size_t i = 0; i < cells_.size(); i++) {
    const Cell& cell = cells_[i];
    if (cell.group != sweep.group || cell.times == 0) continue;
    const auto times = times_marked(cell);
    if (times > 1) report().violation(fmt::format("sweep {} has marked cell {} {} times", number, i, times));
    if (times == 0 && cell.latest < earliest) {
      report().violation(fmt::format("sweep {} at log index {} has missed cell {}, which was committed by {}", number,
                                     earliest, i, cell.latest));
    }
    if (times > 0 && placed && cell.earliest > sweep.latest)
      report().violation(fmt::format("sweep {} has marked cell {}, which was committed after it", number, i));
  }
}

}  // namespace graft::sim
