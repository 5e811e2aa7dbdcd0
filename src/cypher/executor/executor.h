#pragma once

// A running plan: owns the context that its operators share, their counters, and the root operator.

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cypher/executor/batch_runner.h"
#include "cypher/executor/operator.h"
#include "cypher/plan/plan.h"
#include "cypher/runtime/query_context.h"

namespace graft::env {
class Fiber;
}

namespace graft::cypher {

struct OperatorCounters {
  uint64_t rows = 0;
  uint64_t hits = 0;
  uint64_t spilled_bytes = 0;
  env::Duration time{0};  // its own, added up over all threads
  env::DiskUse disk;
  uint64_t path_states = 0;  // of a path search's mechanisms, also those that have given up
  // The input rows for which each mechanism has answered.
  uint64_t by_components = 0, by_best_first = 0, by_state_graph = 0;
  uint64_t by_listing = 0, by_testing = 0;  // the same for a FilteredSearch

  void add_work(const OperatorCounters& more) {
    hits += more.hits;
    spilled_bytes += more.spilled_bytes;
    time += more.time;
    disk += more.disk;
    path_states += more.path_states;
    by_components += more.by_components;
    by_best_first += more.by_best_first;
    by_state_graph += more.by_state_graph;
    by_listing += more.by_listing;
    by_testing += more.by_testing;
  }
};

// The first key of the last row that a Top would return by now, as sort_number() gives it for a column of this form.
struct SortBound {
  Column::Form form = Column::Form::kUnset;  // kUnset: there is no bound yet
  uint64_t key = 0;
};

class Executor final : public SubqueryFactory {
 public:
  Executor(std::shared_ptr<const Plan> plan, QueryMode mode, const graph::GraphView* view,
           graph::GraphMutations* transaction, ExecutionOptions options);
  // For a nested statement, which runs in its caller's context.
  Executor(std::shared_ptr<const Plan> plan, QueryContext& context);
  explicit Executor(Executor* statement);  // for a thread that helps it: team.h

  QueryContext& context() { return context_; }
  bool has_own_context() const { return own_context_.has_value(); }
  const Plan& plan() const { return *plan_; }
  bool profiling() const { return profiling_; }
  OperatorCounters& counters(const PlanNode& node) { return counters_[static_cast<size_t>(node.id)]; }
  void swap_counters(std::vector<OperatorCounters>* other);  // an empty one stands for zeros
  void add_counters(const std::vector<OperatorCounters>& more);
  bool is_root_argument(const Argument& argument) const {
    return argument.batch == &argument_ && argument.morsel == nullptr;
  }
  // For index advice: adds rows to those that the operator has scanned, or kept.
  void tally(const PlanNode& node, uint64_t scanned, uint64_t kept) {
    if (node.scans_for >= 0) tally(node.scans_for, scanned, 0);
    if (node.keeps_for >= 0) tally(node.keeps_for, 0, kept);
  }
  // The database hits of this thread, which are counted without PROFILE too.
  uint64_t work() const { return work_; }
  void add_work(uint64_t hits) { work_ += hits; }
  // Once the work exceeds `limit`, the next check_work() calls `review`, which returns the next limit, or throws.
  void limit_work(uint64_t limit, std::function<uint64_t()> review);
  void check_work() {
    if (work_ > work_limit_) work_limit_ = review_();
    check_turn();
  }

  // The expected winner of a contest has lost after this much work. The contest has kept the run cheap, so this work
  // counts several times towards the limit, or the wrong estimate would never be corrected.
  void count_lost_work(uint64_t work);

  // The clock by which methods take turns (scheduler.h): the hits, and other work in the same unit.
  uint64_t effort() const { return work_ + other_effort_; }
  void add_effort(uint64_t effort) { other_effort_ += effort; }
  struct Turn {
    uint64_t end = UINT64_MAX;    // by effort()
    env::Fiber* fiber = nullptr;  // on which the method runs
  };
  Turn& turn() { return turn_; }
  // Suspends the running method if its turn is over. Other operators of the statement may run meanwhile.
  void check_turn() {
    if (effort() > turn_.end) end_turn();
  }
  bool takes_turns() const { return turn_.end != UINT64_MAX; }
  // The reads count for the transaction from the next hold_reads() on, which comes before any row leaves the statement.
  void hold_later(std::shared_ptr<graph::ReadSet> reads) { unheld_reads_.insert(std::move(reads)); }
  void hold_reads();

  // Drops all operators of a read, and runs another plan of the same statement instead. The caller keeps the old plan.
  void start_over(std::shared_ptr<const Plan> plan);
  // The path searches, on all of the statement's threads, that are in the middle of listing very many paths.
  std::atomic<int>& long_listings() { return *long_listings_; }
  BatchRunner& batches() { return batches_; }
  SortBound& bound_of(const PlanSort& top) { return sort_bounds_[top.id]; }
  graph::Value* locals() { return locals_.data(); }
  size_t slot_count() const { return plan_->slots.size(); }
  Operator& root();
  EvaluatorPtr make_subquery(Compiler& compiler, const Expr& expression) override;  // eval_subquery.cc

 private:
  friend class OperatorTimer;
  struct PendingTally {
    uint64_t scanned = 0, kept = 0;
    std::shared_ptr<ScanTallies::Counts> counts;  // null: too few rows so far
  };

  void tally(int candidate, uint64_t scanned, uint64_t kept);
  void end_turn();

  std::shared_ptr<const Plan> plan_;
  bool profiling_;
  uint64_t work_ = 0, work_limit_ = UINT64_MAX, other_effort_ = 0;
  Turn turn_;
  std::set<std::shared_ptr<graph::ReadSet>> unheld_reads_;
  std::function<uint64_t()> review_;
  std::atomic<int> own_long_listings_{0};
  std::atomic<int>* long_listings_ = &own_long_listings_;
  OperatorCounters timed_;                          // the sum of all OperatorTimers on this thread
  std::unique_ptr<graph::GraphView> helpers_view_;  // a restricted view serves one thread
  std::optional<QueryContext> own_context_;
  QueryContext& context_;
  std::vector<graph::Value> locals_;
  std::vector<OperatorCounters> counters_;  // empty unless profiling
  std::vector<PendingTally> tallies_;       // by candidate, once one has rows
  std::map<int, SortBound> sort_bounds_;
  BatchRunner batches_;
  std::unique_ptr<Operator> root_;
  Batch argument_;
};

// For PROFILE: counts the time, the spills and the use of the disk during its lifetime for an operator, without the
// share of nested timers.
class OperatorTimer {
 public:
  OperatorTimer(Executor& executor, const PlanNode& plan) : OperatorTimer(executor, &plan) {}
  // With null, it counts for no operator. That stops the timers around it while another method has its turn.
  OperatorTimer(Executor& executor, const PlanNode* plan) : executor_(executor), plan_(plan) {
    if (executor.profiling()) before_ = untimed_since({});
  }
  ~OperatorTimer() {
    if (!executor_.profiling()) return;
    const OperatorCounters own = untimed_since(before_);
    if (plan_ != nullptr) executor_.counters(*plan_).add_work(own);
    executor_.timed_.add_work(own);
  }
  OperatorTimer(const OperatorTimer&) = delete;
  OperatorTimer& operator=(const OperatorTimer&) = delete;

 private:
  OperatorCounters untimed_since(const OperatorCounters& start) const {
    const QueryContext& context = executor_.context();
    return {.spilled_bytes = context.spilled_bytes() - executor_.timed_.spilled_bytes - start.spilled_bytes,
            .time = context.monotonic() - executor_.timed_.time - start.time,
            .disk = context.disk_use() - executor_.timed_.disk - start.disk};
  }

  Executor& executor_;
  const PlanNode* plan_;
  OperatorCounters before_;
};

}  // namespace graft::cypher
