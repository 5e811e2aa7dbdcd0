// Rewrites that save a sort or a plan for each row: ORDER BY that an index serves, and optional expansions.

#include <algorithm>

#include "base/work_meter.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/plan/plan_writes.h"
#include "cypher/planner/rewrite/plan_rewriter.h"

namespace graft::cypher {
namespace {

struct OrderKey {
  Slot slot = kNoSlot;  // of the value; once it is known to be a property, of the entity
  std::string property;
};

// Traces the key back through a projection. False: it is not a property of an entity.
bool see_through(const PlanProjection& projection, OrderKey* key) {
  WorkMeter::steps(projection.items.size());
  for (const SlotExpr& item : projection.items) {
    if (item.slot != key->slot) continue;
    const Expr* e = item.expression;
    if (e->kind == ExprKind::kVariable) {
      key->slot = e->slot;
      return true;
    }
    if (!key->property.empty() || e->kind != ExprKind::kProperty || e->children[0]->kind != ExprKind::kVariable)
      return false;
    *key = {e->children[0]->slot, e->name};
    return true;
  }
  return true;
}

// Whether the seek returns its entries in the order of the keys.
bool ordered_by(const PlanIndexSeek& seek, const std::vector<OrderKey>& keys, bool descending) {
  // A text index keeps only the beginning of long strings.
  if (seek.index_kind == graph::IndexKind::kPoint || seek.index_kind == graph::IndexKind::kText) return false;
  size_t at = 0, equal = 0;
  while (equal < seek.keys.size() && seek.keys[equal].kind == SeekKind::kEqual) ++equal;
  if (descending && equal > 0) return false;
  for (const OrderKey& key : keys) {
    if (key.slot != seek.entity || key.property.empty()) return false;
    while (at < equal && at < seek.properties.size() && seek.properties[at].name != key.property)
      ++at;  // the same in all entries
    if (at >= seek.properties.size() || seek.properties[at].name != key.property) return false;
    ++at;
  }
  // An IN list breaks the order of the following keys, unless it is on the first key of the ORDER BY
  for (size_t i = 0; i < seek.keys.size(); ++i) {
    if (seek.keys[i].kind == SeekKind::kIn &&
        (i != equal || keys[0].property != seek.properties[i].name || (descending && keys.size() > 1)))
      return false;
  }
  return true;
}

}  // namespace

// Turns an OPTIONAL MATCH of one relationship into an optional expansion, so that no plan runs per row.
void PlanRewriter::optional_expand(PlanNode** link) {
  if ((*link)->op != PlanOp::kApply || (*link)->right->op != PlanOp::kOptional) return;
  const auto& optional = static_cast<const PlanOptional&>(*(*link)->right);
  const PlanNode* inner = optional.left;
  std::vector<Expr*> predicates;
  if (inner->op == PlanOp::kFilter) {
    predicates = static_cast<const PlanFilter*>(inner)->predicates;
    inner = inner->left;
  }
  const bool into = inner->op == PlanOp::kExpandInto;
  if ((inner->op != PlanOp::kExpandAll && !into) || inner->left->op != PlanOp::kArgument) return;
  const auto& expand = static_cast<const PlanExpand&>(*inner);
  const bool all_set = std::all_of(optional.nulls.begin(), optional.nulls.end(), [&](Slot slot) {
    return slot == expand.relationship || (slot == expand.to && !into);
  });
  if (!all_set || !expand.unique_with.empty()) return;
  PlanExpand* out = draft_.node<PlanExpand>(into ? PlanOp::kOptionalExpandInto : PlanOp::kOptionalExpandAll);
  out->from = expand.from;
  out->relationship = expand.relationship;
  out->to = expand.to;
  out->direction = expand.direction;
  out->types = expand.types;
  out->lookup = expand.lookup;
  out->predicates = std::move(predicates);
  draft_.replace(link, out, (*link)->left, (*link)->available, (*link)->estimated_rows);
}

// Removes an ORDER BY whose order an index provides already.
void PlanRewriter::serve_order(PlanNode** link) {
  if ((*link)->op != PlanOp::kSort && (*link)->op != PlanOp::kTop) return;
  const auto* sort = static_cast<const PlanSort*>(*link);
  std::vector<OrderKey> keys;
  for (const SortKey& key : sort->keys) {
    if (key.descending != sort->keys[0].descending) return;
    keys.push_back({key.slot, ""});
  }
  PlanNode* n = sort->left;
  for (; has_trait(*n, OperatorTraits::kKeepsOrder) && n->left; n = n->left) {
    if (n->right && may_write(*n->right)) return;  // the values may have changed since the seek
    if (n->op != PlanOp::kProjection) continue;
    for (OrderKey& key : keys) {
      if (!see_through(*static_cast<const PlanProjection*>(n), &key)) return;
    }
  }
  if (n->op != PlanOp::kNodeIndexSeek && n->op != PlanOp::kNodeIndexScan && n->op != PlanOp::kRelationshipIndexSeek)
    return;
  auto* seek = static_cast<PlanIndexSeek*>(n);
  const bool descending = sort->keys[0].descending;
  if ((seek->ordered && seek->descending != descending) || !ordered_by(*seek, keys, descending)) return;
  seek->ordered = true;
  seek->descending = descending;
  if (!sort->limit) {
    *link = sort->left;
    return;
  }
  PlanLimit* limit = draft_.node<PlanLimit>(PlanOp::kLimit);
  limit->count = sort->limit;
  limit->skip = sort->skip;
  draft_.replace(link, limit, sort->left, sort->available, sort->estimated_rows);
}

}  // namespace graft::cypher
