#include "cypher/planner/rewrite/fold.h"

#include <algorithm>

#include "cypher/expression/constant.h"
#include "cypher/functions/registry.h"
#include "cypher/plan/expression_traits.h"

namespace graft::cypher {

namespace {

bool is_literal(const Expr* e) { return e != nullptr && e->kind == ExprKind::kLiteral; }

bool is_small(const graph::Value& v) {
  switch (v.type()) {
    case graph::ValueType::kList:
    case graph::ValueType::kMap:
    case graph::ValueType::kNode:
    case graph::ValueType::kRelationship:
    case graph::ValueType::kPath: return false;
    case graph::ValueType::kString: return v.as_string().size() <= 4096;
    default: return true;
  }
}

bool can_be_folded(const Expr* e) {
  if (e->kind != ExprKind::kFunction)
    return is_connective(e) || is_value_test(e) || is_arithmetic(e) || is_one_of(e, {ExprKind::kXor, ExprKind::kCase});
  constexpr TypeMask kSmall = kBooleanMask | kNumberMask | kDateMask | kLocalTimeMask | kTimeMask | kLocalDateTimeMask |
                              kDateTimeMask | kDurationMask | kPointMask;
  return e->function != nullptr && !e->function->aggregating && e->function->effects.stability == Stability::kForever &&
         (e->function->result_type & ~kSmall) == 0;
}

// Whether the value can only be true, false or null.
bool is_truth(const Expr* e) {
  return is_connective(e) || is_value_test(e) || is_one_of(e, {ExprKind::kIn, ExprKind::kHasLabels, ExprKind::kExists});
}

bool is_boolean(const Expr* e, bool value) {
  return is_literal(e) && e->literal.type() == graph::ValueType::kBoolean && e->literal.as_boolean() == value;
}

// Simplifies true AND x, false OR x. A literal that decides the result does so only as the first operand, since an
// earlier one could fail.
Expr* without_neutral(Expr* e) {
  const bool neutral = e->kind == ExprKind::kAnd;
  if (is_boolean(e->children[0], !neutral)) return e->children[0];
  const bool all_truths = std::all_of(e->children.begin(), e->children.end(),
                                      [&](const Expr* child) { return is_literal(child) || is_truth(child); });
  if (all_truths) std::erase_if(e->children, [&](const Expr* child) { return is_boolean(child, neutral); });
  return e->children.size() == 1 ? e->children[0] : e;
}

}  // namespace

Expr* fold_top(Expr* e, Arena* arena) {
  const bool joined = e->kind == ExprKind::kAnd || e->kind == ExprKind::kOr;
  const bool known = !e->children.empty() && std::all_of(e->children.begin(), e->children.end(), is_literal);
  if (!known) return joined ? without_neutral(e) : e;
  if (!can_be_folded(e)) return e;
  try {
    graph::Value value = evaluate_constant(*e, {}, nullptr, nullptr);
    if (!is_small(value)) return e;
    Expr* literal = arena->make<Expr>();
    literal->position = e->position;
    literal->literal = std::move(value);
    return literal;
  } catch (const QueryError&) {
    return e;
  }
}

Expr* fold(Expr* e, Arena* arena) {
  if (e == nullptr || e->plan != nullptr) return e;
  for (Expr*& child : e->children) child = fold(child, arena);
  return e->pattern != nullptr || e->query != nullptr ? e : fold_top(e, arena);
}

}  // namespace graft::cypher
