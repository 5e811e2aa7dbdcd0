#pragma once

// The families of operators in expressions that the planner's passes tell apart.

#include <algorithm>
#include <initializer_list>

#include "cypher/parser/ast.h"

namespace graft::cypher {

inline bool is_one_of(const Expr* e, std::initializer_list<ExprKind> kinds) {
  return std::ranges::find(kinds, e->kind) != kinds.end();
}

inline bool is_connective(const Expr* e) { return is_one_of(e, {ExprKind::kAnd, ExprKind::kOr, ExprKind::kNot}); }

// A comparison or the like: true, false or null for operands of any type, so that it never fails itself.
inline bool is_value_test(const Expr* e) {
  using enum ExprKind;
  return is_one_of(e, {kEqual, kNotEqual, kLess, kLessEqual, kGreater, kGreaterEqual, kStartsWith, kEndsWith, kContains,
                       kIsNull, kIsNotNull});
}

inline bool is_arithmetic(const Expr* e) {
  using enum ExprKind;
  return is_one_of(e, {kAdd, kSubtract, kMultiply, kDivide, kModulo, kPower, kConcat, kNegate, kPlus});
}

// Whether the expression is a variable, or a property such as `row.user.id`.
inline bool is_property_chain(const Expr* e) {
  while (e->kind == ExprKind::kProperty) e = e->children[0];
  return e->kind == ExprKind::kVariable;
}

// Whether all names of labels or types stand in the text.
inline bool has_static_names(const LabelExpr* labels) {
  return labels == nullptr || (labels->dynamic == nullptr && std::ranges::all_of(labels->children, has_static_names));
}

// Whether the expression has the form `variable:Name`.
inline bool is_label_test(const Expr* e) {
  return e->kind == ExprKind::kHasLabels && e->labels->kind == LabelExprKind::kName &&
         e->children[0]->kind == ExprKind::kVariable;
}

// Whether the subquery only asks if there is a row.
inline bool wants_one_row(const Expr& e) {
  return e.kind == ExprKind::kExists || (e.kind == ExprKind::kPatternExpression && !e.wants_list);
}

}  // namespace graft::cypher
