#pragma once

// The sets of characters that Java's patterns name, from ICU's tables.

#include <unicode/uniset.h>

#include <optional>
#include <string>

#include "cypher/regex/regex_tree.h"

namespace graft::cypher {

// The class \d, \s, \w, \h or \v, given its lower-case letter. `unicode` is the flag (?U).
icu::UnicodeSet shorthand_class(char letter, bool unicode);
// The class \p{name}, or nullopt if the name is unknown.
std::optional<icu::UnicodeSet> named_class(const std::string& name, bool ignore_case, bool unicode);
// The character \N{name}, or a negative number if the name is unknown.
CodePoint named_character(const std::string& name);

// The characters that match the literal `c` under `folding`. `in_string` means that `c` is adjacent to other literals,
// where Java folds case more loosely.
CodePointRanges case_variants(CodePoint c, CaseFolding folding, bool in_string);
void add_range(CodePoint first, CodePoint last, CaseFolding folding, icu::UnicodeSet* set);

CodePointRanges ranges_of(const icu::UnicodeSet& set);

}  // namespace graft::cypher
