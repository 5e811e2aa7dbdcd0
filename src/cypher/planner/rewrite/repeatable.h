#pragma once

#include <algorithm>

#include "cypher/functions/registry.h"
#include "cypher/parser/ast.h"

namespace graft::cypher {

// Whether the expression may be evaluated more or less often than it is written, without changing the result.
inline bool is_repeatable(const Expr* e) {
  if (e->plan || e->pattern || e->query) return false;
  if (e->kind == ExprKind::kFunction && e->function && e->function->stability == Stability::kNever) return false;
  return std::all_of(e->children.begin(), e->children.end(),
                     [](const Expr* child) { return !child || is_repeatable(child); });
}

}  // namespace graft::cypher
