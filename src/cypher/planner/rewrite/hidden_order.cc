#include "cypher/planner/rewrite/hidden_order.h"

#include <algorithm>

#include "cypher/functions/registry.h"
#include "cypher/plan/operator_traits.h"

namespace graft::cypher {
namespace {

bool is_commutative_aggregation(const SlotExpr& item) {
  using enum AggregateKind;
  if (item.expression->kind == ExprKind::kCountStar) return true;
  const AggregateKind kind = item.expression->function->aggregate;
  return kind == kCount || kind == kSum || kind == kAverage || kind == kMin || kind == kMax;
}

bool hides_input_order(const PlanNode& n, bool output_is_hidden) {
  if (n.op == PlanOp::kSort || n.op == PlanOp::kPartialSort || n.op == PlanOp::kTop) return true;
  if (n.op == PlanOp::kEagerAggregation) {  // groups come in the order of their first rows
    const auto& aggregation = n.as<PlanAggregation>();
    return (output_is_hidden || aggregation.grouping.empty()) &&
           std::ranges::all_of(aggregation.aggregations, is_commutative_aggregation);
  }
  return output_is_hidden &&
         (has_trait(n, OperatorTraits::kMapsRows) || n.op == PlanOp::kDistinct || n.op == PlanOp::kUnion);
}

}  // namespace

void mark_hidden_order(PlanNode* top, bool hidden) {
  for (PlanNode* n = top; n != nullptr; n = n->left) {
    if (n->op == PlanOp::kNodeIndexSeek || n->op == PlanOp::kNodeIndexScan || n->op == PlanOp::kRelationshipIndexSeek) {
      auto* seek = &n->as<PlanIndexSeek>();
      seek->any_order = hidden && !seek->ordered;
    }
    hidden = hides_input_order(*n, hidden);
    mark_hidden_order(n->right, hidden);
  }
}

}  // namespace graft::cypher
