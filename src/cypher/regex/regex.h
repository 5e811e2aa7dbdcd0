#pragma once

// Regular expressions from clients, with the syntax and the answers of Java's java.util.regex, within the statement's
// limits. A pattern is parsed into a tree without flags (regex_tree.h) and written anew for one of two libraries: RE2,
// which takes linear time, wherever it gives Java's answer, and otherwise ICU, which backtracks.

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
  // Whether the whole text matches. Throws QueryError at the statement's limits, or if Java's answer cannot be had.
  virtual bool matches(QueryContext& context, std::string_view text) = 0;
};

}  // namespace graft::cypher
