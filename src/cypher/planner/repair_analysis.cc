#include "cypher/planner/repair_analysis.h"

#include <algorithm>

#include "cypher/functions/registry.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/plan_writes.h"

namespace graft::cypher {
namespace {

// Whether the operator handles each input row by itself. A barrier does not.
bool goes_row_by_row(const PlanNode& op) {
  const bool semi = op.op == PlanOp::kSemiApply || op.op == PlanOp::kAntiSemiApply;
  return has_trait(op, OperatorTraits::kPerRow) && !(semi && static_cast<const PlanApply&>(op).once);
}

bool scans_one_name_or_all(const PlanNode& leaf) {
  if (leaf.lookup != nullptr) return false;
  if (leaf.op == PlanOp::kRelationshipScan) return static_cast<const PlanRelationshipScan&>(leaf).types.size() <= 1;
  return leaf.op == PlanOp::kAllNodesScan || leaf.op == PlanOp::kNodeByLabelScan;
}

bool adds_up(const Expr& aggregation) {
  return aggregation.kind == ExprKind::kCountStar ||
         (aggregation.function->aggregate == AggregateKind::kCount && !aggregation.distinct);
}

// Whether the statement returns nothing but counts over all rows.
bool only_counts(const PlanNode& root) {
  if (root.op != PlanOp::kProduceResults || root.left->op != PlanOp::kEagerAggregation) return false;
  const auto& aggregation = static_cast<const PlanAggregation&>(*root.left);
  return aggregation.grouping.empty() &&
         std::ranges::all_of(aggregation.aggregations, [](const SlotExpr& item) { return adds_up(*item.expression); });
}

}  // namespace

void find_repairable_scan(Plan* plan) {
  const PlanNode& root = *plan->root;
  if (root.left == nullptr || !may_write(root)) return;
  const bool counts = only_counts(root);
  const PlanNode* op = counts ? root.left->left : root.left;
  while (goes_row_by_row(*op)) op = op->left;
  if (!scans_one_name_or_all(*op)) return;
  plan->repairable_scan = op;
  plan->returns_counts = counts;
}

}  // namespace graft::cypher
