#pragma once

// A tree as a pattern for one of the libraries. It uses none of their flags and classes where those could differ.

#include <string>

#include "cypher/regex/regex_tree.h"

namespace graft::cypher {

// Only for a tree that is regular (RegexStudy). captures: whether its groups are wanted.
std::string pattern_for_re2(const RegexNode& tree, bool captures);
// None of its characters matches a surrogate. Throws RegexRefusal if ICU would take long to compile it.
std::string pattern_for_icu(const RegexNode& tree);

}  // namespace graft::cypher
