#pragma once

#include <string_view>

#include "cypher/parser/arena.h"
#include "cypher/parser/ast.h"
#include "cypher/parser/dialect.h"

namespace graft::cypher {

// Limits on the nesting of expressions, patterns and subqueries, and on the height of an expression tree. They bound
// the stack that later passes need.
inline constexpr int kMaxNesting = 1000;
inline constexpr uint32_t kMaxExpressionHeight = 3000;

// Parses the statement in `text`. The arena owns its nodes. Throws QueryError (kSyntax) with the position, what was
// found and what was expected. *shape, unless null: see shape.h. `language` applies if the text names none.
Statement parse(std::string_view text, Arena* arena, std::string* shape = nullptr,
                LanguageVersion language = LanguageVersion::kCypher5, Dialect dialect = Dialect::kCypher);

// Adds the position and a picture of the line to the message, as clients see it: Invalid input 'RETRN': expected ...
// (line 1, column 11 (offset: 10)) "MATCH (n) RETRN n" ^
QueryError with_picture(QueryError error, std::string_view text);

}  // namespace graft::cypher
