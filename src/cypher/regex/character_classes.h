#pragma once

// The sets of characters that Java's patterns name, from ICU's tables.

#include <unicode/uniset.h>

#include <optional>
#include <string>

#include "cypher/regex/regex_tree.h"

namespace graft::cypher {

// \d, \s, \w, \h or \v, by its small letter. unicode: under (?U).
icu::UnicodeSet shorthand_class(char letter, bool unicode);
// What stands between the braces of \p{...}. Nothing: there is no such class.
std::optional<icu::UnicodeSet> named_class(const std::string& name, bool ignore_case, bool unicode);
// Negative: there is no such character.
CodePoint named_character(const std::string& name);

// The characters that match a literal. in_string: it stands beside other literals, where Java compares more loosely.
CodePointRanges case_variants(CodePoint c, CaseFolding folding, bool in_string);
void add_range(CodePoint first, CodePoint last, CaseFolding folding, icu::UnicodeSet* set);

CodePointRanges ranges_of(const icu::UnicodeSet& set);

}  // namespace graft::cypher
