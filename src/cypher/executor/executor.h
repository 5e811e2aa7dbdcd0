#pragma once

// A running plan: owns the context that its operators share, their counters, and the root operator.

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cypher/executor/batch_runner.h"
#include "cypher/executor/operator.h"
#include "cypher/plan/plan.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

struct OperatorCounters {
  uint64_t rows = 0;
  uint64_t hits = 0;
  uint64_t spilled_bytes = 0;
  env::Duration time{0};  // its own, added up over all threads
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

  std::shared_ptr<const Plan> plan_;
  bool profiling_;
  env::Duration timed_{0};                          // the sum of the operators' times on this thread
  uint64_t spilled_ = 0;                            // the same of their spilled bytes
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

// For PROFILE: counts its lifetime and what is spilled in it for an operator, without the share of the timers within
// it.
class OperatorTimer {
 public:
  OperatorTimer(Executor& executor, const PlanNode& plan) : executor_(executor), plan_(plan) {
    if (!executor.profiling()) return;
    untimed_before_ = untimed();
    uncounted_before_ = uncounted_bytes();
  }
  ~OperatorTimer() {
    if (!executor_.profiling()) return;
    const env::Duration own = untimed() - untimed_before_;
    executor_.counters(plan_).time += own;
    executor_.timed_ += own;
    const uint64_t spilled = uncounted_bytes() - uncounted_before_;
    executor_.counters(plan_).spilled_bytes += spilled;
    executor_.spilled_ += spilled;
  }
  OperatorTimer(const OperatorTimer&) = delete;
  OperatorTimer& operator=(const OperatorTimer&) = delete;

 private:
  env::Duration untimed() const { return executor_.context().monotonic() - executor_.timed_; }
  uint64_t uncounted_bytes() const { return executor_.context().spilled_bytes() - executor_.spilled_; }

  Executor& executor_;
  const PlanNode& plan_;
  env::Duration untimed_before_{0};
  uint64_t uncounted_before_ = 0;
};

}  // namespace graft::cypher
