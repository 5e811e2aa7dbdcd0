#include "cypher/plan/determinism.h"

#include <algorithm>

#include "cypher/functions/registry.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/plan_slots.h"

namespace graft::cypher {
namespace {

// The planner knows nothing of a function that a database stores. It is not repeated or moved, but may be left out.
class Determinism {
 public:
  explicit Determinism(bool allows_stored) : allows_stored_(allows_stored) {}

  bool holds(const Expr& e) const {
    const FunctionInfo* function = e.kind == ExprKind::kFunction ? e.function : nullptr;
    if (function != nullptr && function->effects.stability == Stability::kNever &&
        !(allows_stored_ && function->stored_call != nullptr))
      return false;
    if (e.kind == ExprKind::kRecheck) return true;  // only deterministic predicates defer their errors
    if (e.plan != nullptr) return holds(*e.plan);
    if (e.pattern != nullptr || e.query != nullptr) return !has_volatile_call(&e);
    return holds(e.labels) &&
           std::ranges::all_of(e.children, [&](const Expr* child) { return child == nullptr || holds(*child); });
  }

  bool holds_for_expressions(const PlanNode& node) const {
    bool same = true;
    each_expression(node, [&](const Expr* e) { same &= holds(*e); });
    return same;
  }

  bool holds(const PlanNode& plan) const {
    for (const PlanNode* n = &plan; n != nullptr; n = n->left) {
      if (has_trait(*n, OperatorTraits::kSideEffects | OperatorTraits::kExternal)) return false;
      if (!holds_for_expressions(*n) || (n->right != nullptr && !holds(*n->right))) return false;
    }
    return true;
  }

 private:
  bool holds(const LabelExpr* labels) const {
    if (labels == nullptr) return true;
    return (labels->dynamic == nullptr || holds(*labels->dynamic)) &&
           std::ranges::all_of(labels->children, [&](const LabelExpr* child) { return holds(child); });
  }

  const bool allows_stored_;
};

}  // namespace

bool is_deterministic(const Expr& e) { return Determinism(false).holds(e); }
bool has_deterministic_expressions(const PlanNode& node) { return Determinism(false).holds_for_expressions(node); }
bool is_deterministic(const PlanNode& plan) { return Determinism(false).holds(plan); }

bool may_skip_rows(const Expr& e) { return Determinism(true).holds(e); }
bool may_skip_rows(const PlanNode& plan) { return Determinism(true).holds(plan); }

bool draws_random_value(const Expr& e) {
  if (e.pattern != nullptr || e.query != nullptr) return false;
  if (e.kind == ExprKind::kFunction && e.function != nullptr && e.function->effects.random) return true;
  return std::ranges::any_of(e.children,
                             [](const Expr* child) { return child != nullptr && draws_random_value(*child); });
}

}  // namespace graft::cypher
