#pragma once

// A statement's text without its values, for statistics and logs: "MATCH (n:User {id: ?}) WHERE n.x IN [?]".

#include <span>
#include <string>
#include <string_view>

#include <absl/functional/function_ref.h>

#include "cypher/parser/lexer.h"

namespace graft::cypher {

inline constexpr size_t kMaxShapeBytes = 2000;  // a longer one ends with "..."

// Comments go, and each run of spaces becomes one. tokens: those of `text`. hides_name: whether a name in backticks is
// replaced too.
std::string shape_of(std::string_view text, std::span<const LexToken> tokens,
                     absl::FunctionRef<bool(const LexToken&)> hides_name);

}  // namespace graft::cypher
