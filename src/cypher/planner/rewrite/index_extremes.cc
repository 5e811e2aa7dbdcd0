#include "cypher/planner/rewrite/index_extremes.h"

#include <algorithm>

#include "cypher/functions/registry.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/plan/repeatable.h"
#include "cypher/semantic/analyzer.h"

namespace graft::cypher {
namespace {

// The aggregated value, traced back through projections.
struct TracedValue {
  Slot slot = kNoSlot;  // the value's slot, or the entity's slot once the value is known to be a property
  std::string property;

  // Returns false if the value is not a property of an entity.
  bool follow(const Expr& e) {
    const bool is_property = property.empty() && e.kind == ExprKind::kProperty;
    const Expr& variable = is_property ? *e.children[0] : e;
    if (is_property) property = e.name;
    slot = variable.slot;
    return variable.kind == ExprKind::kVariable;
  }
  bool follow(const PlanProjection& projection) {
    const auto item = std::ranges::find(projection.items, slot, &SlotExpr::slot);
    return item == projection.items.end() || follow(*item->expression);
  }
};

// Whether the operator keeps the order of its input, and its rows do not depend on that order.
bool passes_order_on(PlanOp op) {
  return op == PlanOp::kFilter || op == PlanOp::kProjection || op == PlanOp::kOptional || op == PlanOp::kExpandAll ||
         op == PlanOp::kExpandInto || op == PlanOp::kSemiApply || op == PlanOp::kAntiSemiApply;
}

// The seek at the start of the chain, if it can return its entries in the order of the value. Otherwise null.
PlanIndexSeek* seek_ordered_by(PlanNode* chain, TracedValue value) {
  PlanNode* n = chain;
  for (; passes_order_on(n->op); n = n->left) {
    if (n->op == PlanOp::kProjection && !value.follow(static_cast<const PlanProjection&>(*n))) return nullptr;
  }
  if (n->op != PlanOp::kNodeIndexSeek && n->op != PlanOp::kNodeIndexScan && n->op != PlanOp::kRelationshipIndexSeek)
    return nullptr;
  auto* seek = static_cast<PlanIndexSeek*>(n);
  if (seek->index_kind != graph::IndexKind::kRange || seek->ordered || seek->entity != value.slot) return nullptr;
  size_t at = 0;
  while (at < seek->keys.size() && seek->keys[at].kind == SeekKind::kEqual) ++at;
  if (at == seek->properties.size() || seek->properties[at].name != value.property) return nullptr;
  return seek;
}

// The chain has no operator with a right side.
PlanNode* copy_of_chain(const PlanNode& n, PlanDraft* draft) {
  PlanNode* copy = nullptr;
  switch (n.op) {
    case PlanOp::kFilter: copy = draft->node<PlanFilter>(static_cast<const PlanFilter&>(n)); break;
    case PlanOp::kProjection: copy = draft->node<PlanProjection>(static_cast<const PlanProjection&>(n)); break;
    case PlanOp::kOptional: copy = draft->node<PlanOptional>(static_cast<const PlanOptional&>(n)); break;
    case PlanOp::kExpandAll:
    case PlanOp::kExpandInto: copy = draft->node<PlanExpand>(static_cast<const PlanExpand&>(n)); break;
    default: copy = draft->node<PlanIndexSeek>(static_cast<const PlanIndexSeek&>(n)); break;
  }
  PlanLink placed;
  draft->replace(&placed, copy, n.left ? copy_of_chain(*n.left, draft) : nullptr, n.available, n.estimated_rows);
  return placed;
}

bool has_right_side(const PlanNode* chain) {
  while (chain != nullptr && chain->right == nullptr) chain = chain->left;
  return chain != nullptr;
}

void keep_first_row(PlanLink* link, const TracedValue& value, bool descending, PlanDraft* draft) {
  PlanIndexSeek* seek = seek_ordered_by(*link, value);
  seek->ordered = true;
  seek->descending = descending;
  auto* limit = draft->node<PlanLimit>(PlanOp::kLimit);
  limit->count = draft->node<Expr>();
  limit->count->literal = graph::Value::integer(1);
  draft->replace(link, limit, *link, (*link)->available, 1);
}

// The first row of each direction.
void keep_both_ends(PlanLink* link, const TracedValue& value, PlanDraft* draft) {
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

int extreme_of(const Expr& aggregation) {
  if (aggregation.kind != ExprKind::kFunction || aggregation.function == nullptr) return 0;
  return aggregation.function->aggregate == AggregateKind::kMax   ? 1
         : aggregation.function->aggregate == AggregateKind::kMin ? -1
                                                                  : 0;
}

void serve_extremes(PlanNode* op, PlanDraft* draft) {
  if (op->op != PlanOp::kEagerAggregation) return;
  const auto& aggregation = static_cast<const PlanAggregation&>(*op);
  bool least = false, greatest = false;
  for (const SlotExpr& item : aggregation.aggregations) {
    const int extreme = extreme_of(*item.expression);
    if (extreme == 0 ||
        !same_expression(item.expression->children[0], aggregation.aggregations[0].expression->children[0]))
      return;
    (extreme < 0 ? least : greatest) = true;
  }
  TracedValue value;
  if ((!least && !greatest) || !value.follow(*aggregation.aggregations[0].expression->children[0])) return;
  PlanNode* apply = apply_within_groups(aggregation);
  if (apply == nullptr && !aggregation.grouping.empty()) return;
  PlanLink* link = apply != nullptr ? &apply->right : &op->left;
  if (seek_ordered_by(*link, value) == nullptr || (least && greatest && has_right_side(*link))) return;
  if (apply != nullptr) move_filters_into(apply, &op->left);
  if (least && greatest) return keep_both_ends(link, value, draft);
  keep_first_row(link, value, greatest, draft);
}

}  // namespace graft::cypher
