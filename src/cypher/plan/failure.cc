#include "cypher/plan/failure.h"

#include <algorithm>

#include "cypher/functions/registry.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/plan_slots.h"

namespace graft::cypher {
namespace {

class FailureAnalysis {
 public:
  explicit FailureAnalysis(const std::vector<SlotInfo>& slots) : slots_(slots) {}

  bool is_safe_predicate(const Expr* e) const {
    return !is_one_of(e, {ExprKind::kVariable, ExprKind::kProperty}) && is_safe(e);  // these may not be booleans
  }

 private:
  bool is_safe(const Expr* e) const {
    using enum ExprKind;
    if (e->kind == kRecheck) return false;
    if (e->plan != nullptr) return is_safe_plan(e->plan);
    if (is_connective(e)) return std::ranges::all_of(e->children, [&](const Expr* c) { return is_safe_predicate(c); });
    if (is_value_test(e) || is_one_of(e, {kVariable, kList, kMap, kIsTyped, kIsNotTyped, kUniqueRelationships, kPath}))
      return std::ranges::all_of(e->children, [&](const Expr* c) { return is_safe(c); });
    if (e->kind == kIn) {
      const Expr* list = e->children[1];
      return is_safe(e->children[0]) && (list->kind == kList ? is_safe(list) : is_constant(list));
    }
    const bool identifies =
        e->function != nullptr && e->function->effects.reads == GraphReach::kIdentity && e->children.size() == 1;
    if ((identifies || is_one_of(e, {kProperty, kHasLabels, kHasType})) && is_entity(e->children[0]))
      return has_static_names(e->labels);
    return is_constant(e);
  }

  bool is_safe_plan(const PlanNode* top) const {
    bool safe = true;
    for (const PlanNode* n = top; n != nullptr && safe; n = n->left) {
      each_expression(*n, [&](const Expr* e) { safe &= n->op == PlanOp::kFilter ? is_safe_predicate(e) : is_safe(e); });
      safe = safe && is_safe_plan(n->right);
    }
    return safe;
  }

  static bool is_constant(const Expr* e) {
    SlotSet slots;
    collect_slots(e, &slots);
    return slots.empty();
  }

  bool is_entity(const Expr* e) const {
    if (e->kind != ExprKind::kVariable) return false;
    const SlotKind kind = slots_[static_cast<size_t>(e->slot)].kind;
    return kind == SlotKind::kNode || kind == SlotKind::kRelationship;
  }

  const std::vector<SlotInfo>& slots_;
};

}  // namespace

bool may_fail(const Expr& predicate, const std::vector<SlotInfo>& slots) {
  return !FailureAnalysis(slots).is_safe_predicate(&predicate);
}

const Expr* recheck_of(const PlanNode& node) {
  if (node.op != PlanOp::kFilter) return nullptr;
  const std::vector<Expr*>& predicates = node.as<PlanFilter>().predicates;
  return predicates.size() == 1 && predicates[0]->kind == ExprKind::kRecheck ? predicates[0] : nullptr;
}

}  // namespace graft::cypher
