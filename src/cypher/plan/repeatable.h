#pragma once

#include <algorithm>

#include "cypher/parser/ast.h"
#include "cypher/plan/determinism.h"

namespace graft::cypher {

inline bool contains_subquery(const Expr* e) {
  return e != nullptr && (e->plan || e->pattern || e->query || std::ranges::any_of(e->children, contains_subquery));
}

// Whether the expression may be evaluated more or less often than it is written, without changing the result.
inline bool is_repeatable(const Expr* e) { return !contains_subquery(e) && is_deterministic(*e); }

}  // namespace graft::cypher
