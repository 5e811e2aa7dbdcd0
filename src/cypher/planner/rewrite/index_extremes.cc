#include "cypher/planner/rewrite/index_extremes.h"

#include <algorithm>
#include <vector>

#include "base/check.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/plan/repeatable.h"
#include "cypher/planner/join_order/wanted_order.h"
#include "cypher/semantic/analyzer.h"

namespace graft::cypher {
namespace {

bool can_be_copied(PlanOp op) {
  return op == PlanOp::kFilter || op == PlanOp::kProjection || op == PlanOp::kOptional || op == PlanOp::kExpandAll ||
         op == PlanOp::kExpandInto;
}

// The input whose order the operator keeps, if its rows do not depend on that order. Otherwise null.
PlanNode* ordering_input(const PlanNode& n) {
  if (n.op == PlanOp::kApply) return has_at_most_one_row(n.left) ? n.right.get() : nullptr;
  const bool passes =
      can_be_copied(n.op) || n.op == PlanOp::kSemiApply || n.op == PlanOp::kAntiSemiApply || is_ordered_fallback(n);
  return passes ? n.left.get() : nullptr;
}

// The seek at the start of the chain, if it can return its entries in the order of the value. Otherwise null.
const PlanIndexSeek* seek_ordered_by(const PlanNode* n, const OrderKey& value) {
  std::vector keys{value};
  for (; const PlanNode* input = ordering_input(*n); n = input) {
    if (n->op == PlanOp::kProjection) follow_items(n->as<PlanProjection>().items, &keys);
  }
  if (n->op != PlanOp::kNodeIndexSeek && n->op != PlanOp::kNodeIndexScan && n->op != PlanOp::kRelationshipIndexSeek)
    return nullptr;
  const auto* seek = &n->as<PlanIndexSeek>();
  // A seek with a fallback already has the order of a lone min() or max().
  const bool is_free = !seek->ordered || (seek->gave_up != kNoSlot && seek->descending == value.descending);
  return is_free && order_of_seek(*seek, keys).keys == 1 ? seek : nullptr;
}

PlanNode* copy_of_chain(const PlanNode& n, PlanDraft* draft) {
  PlanNode* copy = nullptr;
  switch (n.op) {
    case PlanOp::kFilter: copy = draft->node<PlanFilter>(n.as<PlanFilter>()); break;
    case PlanOp::kProjection: copy = draft->node<PlanProjection>(n.as<PlanProjection>()); break;
    case PlanOp::kOptional: copy = draft->node<PlanOptional>(n.as<PlanOptional>()); break;
    case PlanOp::kExpandAll:
    case PlanOp::kExpandInto: copy = draft->node<PlanExpand>(n.as<PlanExpand>()); break;
    default: copy = draft->node<PlanIndexSeek>(n.as<PlanIndexSeek>()); break;
  }
  PlanLink placed;
  draft->replace(&placed, copy, n.left ? copy_of_chain(*n.left, draft) : nullptr, n.available, n.estimated_rows);
  return placed;
}

bool can_copy_chain(const PlanNode* n) {
  while (can_be_copied(n->op)) n = n->left;
  return n->left == nullptr;
}

void keep_first_row(PlanLink* link, OrderKey value, bool descending, PlanDraft* draft) {
  value.descending = descending;
  const bool is_ordered = provide_order(*link, {value}) == 1;
  GRAFT_CHECK(is_ordered);
  PlanLimit* limit = draft->node<PlanLimit>(PlanOp::kLimit);
  limit->count = draft->node<Expr>();
  limit->count->literal = graph::Value::integer(1);
  draft->replace(link, limit, *link, (*link)->available, 1);
}

// The first row of each direction.
void keep_both_ends(PlanLink* link, const OrderKey& value, PlanDraft* draft) {
  PlanLink ascending = *link;
  auto* both = draft->node<PlanUnion>();
  both->right = copy_of_chain(*ascending, draft);
  both->left_slots = both->right_slots = both->slots = {value.slot};
  keep_first_row(&ascending, value, false, draft);
  keep_first_row(&both->right, value, true, draft);
  draft->replace(link, both, ascending, ascending->available, 2);
}

// The Apply below nothing but filters, if all rows of one run of its right side belong to one group. Otherwise null.
PlanNode* apply_within_groups(const PlanAggregation& aggregation) {
  PlanNode* n = aggregation.left;
  while (n->op == PlanOp::kFilter) n = n->left;
  if (n->op != PlanOp::kApply) return nullptr;
  const SlotSet outer(n->left->available.begin(), n->left->available.end());
  const auto is_outer = [&](const SlotExpr& key) {
    SlotSet slots;
    collect_slots(key.expression, &slots);
    return is_repeatable(key.expression) && all_bound(slots, outer);
  };
  return std::ranges::all_of(aggregation.grouping, is_outer) ? n : nullptr;
}

void move_filters_into(PlanNode* apply, PlanLink* top) {
  PlanLink* bottom = top;
  while (*bottom != apply) bottom = &(*bottom)->left;
  *bottom = apply->right;
  apply->right = *top;
  *top = apply;
}

}  // namespace

void serve_extremes(PlanNode* op, PlanDraft* draft) {
  if (op->op != PlanOp::kEagerAggregation) return;
  const auto& aggregation = op->as<PlanAggregation>();
  bool least = false, greatest = false;
  for (const SlotExpr& item : aggregation.aggregations) {
    const int extreme = extreme_of(*item.expression);
    if (extreme == 0 ||
        !same_expression(item.expression->children[0], aggregation.aggregations[0].expression->children[0]))
      return;
    (extreme < 0 ? least : greatest) = true;
  }
  OrderKey value;
  if ((!least && !greatest) || !value.follow(*aggregation.aggregations[0].expression->children[0])) return;
  PlanNode* apply = apply_within_groups(aggregation);
  if (apply == nullptr && !aggregation.grouping.empty()) return;
  PlanLink* link = apply != nullptr ? &apply->right : &op->left;
  value.descending = greatest;
  if (seek_ordered_by(*link, value) == nullptr || (least && greatest && !can_copy_chain(*link))) return;
  if (apply != nullptr) move_filters_into(apply, &op->left);
  if (least && greatest) return keep_both_ends(link, value, draft);
  keep_first_row(link, value, greatest, draft);
}

}  // namespace graft::cypher
