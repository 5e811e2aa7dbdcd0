#pragma once

// Regular expressions with the syntax and semantics of java.util.regex, run within the statement's limits. A pattern is
// parsed into a tree (regex_tree.h) and translated for one of two libraries. RE2, which takes linear time, is used
// wherever it gives the same result as Java. Otherwise ICU is used, which backtracks.

#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

// Used by one thread at a time.
class Regex {
 public:
  // Cheap for a pattern that was used lately (regex_cache.h).
  // kSemantic: the pattern is invalid or not supported; the message says why. Throws at the statement's limits.
  static Result<std::unique_ptr<Regex>> compile(QueryContext& context, std::string_view pattern);
  virtual ~Regex() = default;

  virtual const std::string& pattern() const = 0;
  // Whether the whole text matches. Throws QueryError at the statement's limits, or if neither library can reproduce
  // Java's result for this text.
  virtual bool matches(QueryContext& context, std::string_view text) = 0;
};

}  // namespace graft::cypher
