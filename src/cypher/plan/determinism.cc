#include "cypher/plan/determinism.h"

#include <algorithm>

#include "cypher/functions/registry.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/plan_slots.h"

namespace graft::cypher {
namespace {

bool has_deterministic_names(const LabelExpr* labels) {
  if (labels == nullptr) return true;
  return (labels->dynamic == nullptr || is_deterministic(*labels->dynamic)) &&
         std::ranges::all_of(labels->children, [&](const LabelExpr* child) { return has_deterministic_names(child); });
}

}  // namespace

bool is_deterministic(const Expr& e) {
  const FunctionInfo* function = e.kind == ExprKind::kFunction ? e.function : nullptr;
  if (function != nullptr && function->effects.stability == Stability::kNever) return false;
  if (e.kind == ExprKind::kRecheck) return true;  // only deterministic predicates defer their errors
  if (e.plan != nullptr) return is_deterministic(*e.plan);
  if (e.pattern != nullptr || e.query != nullptr) return !has_volatile_call(&e);
  return has_deterministic_names(e.labels) && std::ranges::all_of(e.children, [&](const Expr* child) {
           return child == nullptr || is_deterministic(*child);
         });
}

bool draws_random_value(const Expr& e) {
  if (e.pattern != nullptr || e.query != nullptr) return false;
  if (e.kind == ExprKind::kFunction && e.function != nullptr && e.function->effects.random) return true;
  return std::ranges::any_of(e.children,
                             [](const Expr* child) { return child != nullptr && draws_random_value(*child); });
}

bool has_deterministic_expressions(const PlanNode& node) {
  bool same = true;
  each_expression(node, [&](const Expr* e) { same &= is_deterministic(*e); });
  return same;
}

bool is_deterministic(const PlanNode& plan) {
  for (const PlanNode* n = &plan; n != nullptr; n = n->left) {
    if (has_trait(*n, OperatorTraits::kSideEffects | OperatorTraits::kExternal)) return false;
    if (!has_deterministic_expressions(*n) || (n->right != nullptr && !is_deterministic(*n->right))) return false;
  }
  return true;
}

}  // namespace graft::cypher
