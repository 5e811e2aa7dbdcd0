#pragma once

// Whether two patterns or subqueries are written alike. Compares tokens instead of trees, because analysis has already
// rewritten the first tree when it reaches the second. Ignores layout, quotes, the case of keywords and functions,
// parentheses around a single operand, and an optional MATCH or [].

#include <string_view>
#include <vector>

#include "cypher/parser/ast.h"

namespace graft::cypher {

bool same_spelling(const Expr& a, const Expr& b);
// The names in a pattern or subquery that may be variables. Empty for any other expression.
std::vector<std::string_view> names_in_spelling(const Expr& e);

}  // namespace graft::cypher
