#pragma once

// Translates a parsed pattern into the syntax of RE2 or ICU. The output avoids those flags and named classes of the
// libraries that could differ from Java's.

#include <string>

#include "cypher/regex/regex_tree.h"

namespace graft::cypher {

// Requires RegexStudy::regular. Without `captures`, all groups are non-capturing.
std::string pattern_for_re2(const RegexNode& tree, bool captures);
// The resulting pattern never matches a lone surrogate. Throws RegexRefusal if ICU would take too long to compile it.
std::string pattern_for_icu(const RegexNode& tree);

}  // namespace graft::cypher
