#pragma once

// A running plan: owns the context that its operators share, their counters, and the root operator.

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
  env::Duration time{0};  // including its children's
};

class Executor final : public SubqueryFactory {
 public:
  Executor(std::shared_ptr<const Plan> plan, QueryMode mode, const graph::GraphView* view,
           graph::GraphTransaction* transaction, ExecutionOptions options);
  // For a nested statement, which runs in its caller's context.
  Executor(std::shared_ptr<const Plan> plan, QueryContext& context);

  QueryContext& context() { return context_; }
  bool has_own_context() const { return own_context_.has_value(); }
  const Plan& plan() const { return *plan_; }
  bool profiling() const { return profiling_; }
  OperatorCounters& counters(const PlanNode& node) { return counters_[static_cast<size_t>(node.id)]; }
  BatchRunner& batches() { return batches_; }
  graph::Value* locals() { return locals_.data(); }
  size_t slot_count() const { return plan_->slots.size(); }
  Operator& root();
  // Null unless this run is repaired, or repairs, and the operator is its leading scan.
  Repair* repair_of(const PlanNode* scan) const;
  EvaluatorPtr make_subquery(Compiler& compiler, const Expr& expression) override;  // eval_subquery.cc

 private:
  std::shared_ptr<const Plan> plan_;
  bool profiling_;
  std::optional<QueryContext> own_context_;
  QueryContext& context_;
  std::vector<graph::Value> locals_;
  std::vector<OperatorCounters> counters_;  // empty unless profiling
  BatchRunner batches_;
  std::unique_ptr<Operator> root_;
  Batch argument_;
};

}  // namespace graft::cypher
