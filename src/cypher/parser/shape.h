#pragma once

// A statement's shape is its text without literals, for statistics and logs: "MATCH (n:User {id: ?}) WHERE n.x IN [?]".

#include <span>
#include <string>
#include <string_view>

#include <absl/functional/function_ref.h>

#include "cypher/parser/lexer.h"

namespace graft::cypher {

inline constexpr size_t kMaxShapeBytes = 2000;  // a longer shape is truncated and ends with "..."

// Also removes comments and collapses white space. `tokens` are the tokens of `text`. `hides_name` decides whether a
// name in backticks is replaced by ? too.
std::string shape_of(std::string_view text, std::span<const LexToken> tokens,
                     absl::FunctionRef<bool(const LexToken&)> hides_name);

}  // namespace graft::cypher
