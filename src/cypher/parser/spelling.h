#pragma once

// Recognises a pattern or subquery that is written twice. Analysis has rewritten the first one when it meets the
// second, so their tokens are compared instead of their trees. Layout, quotes, the case of keywords and functions, and
// an optional MATCH or [] make no difference.

#include <string_view>
#include <vector>

#include "cypher/parser/ast.h"

namespace graft::cypher {

bool same_spelling(const Expr& a, const Expr& b);
// All names in it that may be variables. None if the expression is no pattern or subquery.
std::vector<std::string_view> names_in_spelling(const Expr& e);

}  // namespace graft::cypher
