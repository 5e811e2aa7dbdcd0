#include "cypher/planner/rewrite/demand.h"

#include <algorithm>

#include "cypher/functions/registry.h"
#include "cypher/plan/determinism.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/planner/join_order/query_graph.h"

namespace graft::cypher {

namespace {

bool is_integer_literal(const Expr* e) {
  return e->kind == ExprKind::kLiteral && e->literal.type() == graph::ValueType::kInteger;
}

// Notes that the least value of `e` is wanted. of_lengths: all its variables are integers, which `+` does not join.
void want_least(const Expr* e, bool of_lengths, Demand* demand) {
  if (e->kind == ExprKind::kVariable) {
    demand->least.insert(e->slot);
  } else if ((e->kind == ExprKind::kAdd || e->kind == ExprKind::kSubtract) && is_integer_literal(e->children[1])) {
    want_least(e->children[0], of_lengths, demand);
  } else if (e->kind == ExprKind::kAdd && of_lengths) {
    for (const Expr* term : e->children) want_least(term, true, demand);
  } else {
    add_reads(e, &demand->observed);
  }
}

Demand demand_of_aggregation(const PlanAggregation& aggregation) {
  Demand demand = Demand::one_row();
  for (const SlotExpr& key : aggregation.grouping) add_reads(key.expression, &demand.observed);
  for (const SlotExpr& item : aggregation.aggregations) {
    const Expr* e = item.expression;
    if (e->kind != ExprKind::kFunction || e->function == nullptr) return {};
    const bool min = e->function->aggregate == AggregateKind::kMin;
    if (!e->distinct && !min && e->function->aggregate != AggregateKind::kMax) return {};
    if (min && demand.least.empty()) want_least(e->children[0], false, &demand);
    else add_reads(e, &demand.observed);
  }
  return demand;
}

Demand demand_of_top(const PlanSort& top, Arena* arena) {
  if (top.keys[0].descending) return {};
  Demand demand = Demand::one_row();
  demand.least = {top.keys[0].slot};
  for (size_t i = 1; i < top.keys.size(); ++i) demand.observed.insert(top.keys[i].slot);
  // The sum of two parameters could overflow
  if (top.skip != nullptr && (!is_integer_literal(top.skip) || !is_integer_literal(top.limit))) return {};
  int64_t rows = 0;
  if (!is_integer_literal(top.limit)) demand.count = top.limit;
  else if (__builtin_add_overflow(top.limit->literal.as_integer(), top.skip ? top.skip->literal.as_integer() : 0,
                                  &rows))
    return {};
  else if (rows > 1) demand.count = integer_literal(rows, arena);
  return demand;
}

Demand through_projection(const PlanProjection& projection, Demand demand) {
  for (const SlotExpr& item : projection.items) {
    if (demand.observed.contains(item.slot)) add_reads(item.expression, &demand.observed);
    if (demand.least.erase(item.slot) > 0) want_least(item.expression, projection.of_paths, &demand);
  }
  return demand;
}

Demand through_operator(const PlanNode& n, Demand demand) {
  // The columns of a union's sides have other slots, all of which count as observed
  const bool passes = has_trait(n, OperatorTraits::kMapsRows) || (n.op == PlanOp::kUnion && demand.least.empty());
  if (demand.every_row || !passes) return {};
  add_reads(n, &demand.observed);
  return demand;
}

}  // namespace

Demand demand_on_left(const PlanNode& n, Demand above, Arena* arena) {
  const bool source = n.op == PlanOp::kDistinct || n.op == PlanOp::kEagerAggregation || n.op == PlanOp::kTop ||
                      n.op == PlanOp::kLimit || n.op == PlanOp::kEmptyResult;
  if ((above.every_row && !source) || !has_deterministic_expressions(n)) return {};
  switch (n.op) {
    case PlanOp::kEmptyResult: return Demand::one_row();
    case PlanOp::kDistinct: {
      Demand demand = Demand::one_row();
      add_reads(n, &demand.observed);
      return demand;
    }
    case PlanOp::kEagerAggregation: return demand_of_aggregation(n.as<PlanAggregation>());
    case PlanOp::kTop: return demand_of_top(n.as<PlanSort>(), arena);
    case PlanOp::kLimit: {
      const auto& limit = n.as<PlanLimit>();
      const bool one = !limit.skip && is_integer_literal(limit.count) && limit.count->literal.as_integer() == 1;
      return one ? Demand::one_row() : Demand();
    }
    case PlanOp::kProjection: return through_projection(n.as<PlanProjection>(), std::move(above));
    default: break;
  }
  Demand demand = through_operator(n, std::move(above));
  if (demand.every_row || n.right == nullptr || n.op == PlanOp::kUnion || n.op == PlanOp::kFallback) return demand;
  if (!is_deterministic(*n.right)) return {};
  if (n.op == PlanOp::kApply || n.op == PlanOp::kSemiApply || n.op == PlanOp::kAntiSemiApply)
    add_reads_of_tree(n.right, &demand.observed);
  return demand;
}

Demand demand_on_right(const PlanNode& n, const Demand& above) {
  if (n.op != PlanOp::kSemiApply && n.op != PlanOp::kAntiSemiApply) return through_operator(n, above);
  Demand demand = Demand::one_row();
  if (const auto& apply = n.as<PlanApply>(); apply.joined) demand.observed = {apply.key};
  return demand;
}

}  // namespace graft::cypher
