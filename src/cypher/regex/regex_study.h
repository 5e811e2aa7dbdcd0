#pragma once

// Analyses a pattern for cases in which RE2 or ICU would give another result than Java, including Java's undocumented
// behaviour.

#include <cstdint>
#include <string_view>

#include "cypher/regex/regex_tree.h"

namespace graft::cypher {

// Properties of an input text that can make the libraries differ from Java. Combined as a bit mask.
enum TextTrait : uint8_t {
  kNonAsciiText = 1 << 0,
  kEmptyText = 1 << 1,
  kFinalLineBreak = 1 << 2,
  kOtherLineBreak = 1 << 3,  // a line break other than \n
  kSupplementaryCharacter = 1 << 4,
  kManyMarksInARow = 1 << 5,  // more than kMaxMarksInARow
  kNonAsciiCase = 1 << 6,
  kIrregularCase = 1 << 7,  // such as ß, whose folded case has two letters
};
inline constexpr int kMaxMarksInARow = 30;

// Returns the subset of the `wanted` traits that the text has.
uint8_t traits_of(std::string_view text, uint8_t wanted);
// Describes one of the traits for an error message, e.g. "a character beyond U+FFFF".
std::string_view describe_trait(uint8_t traits);

struct RegexStudy {
  bool regular = true;        // the pattern uses only features that RE2 supports
  bool empty_rounds = false;  // a loop's body can match "", so RE2's groups and match ends may differ from Java's
  uint8_t needs_icu = 0;      // the TextTraits for which RE2's anchors differ from Java's
  uint8_t unanswerable = 0;   // the TextTraits for which both libraries differ from Java
};

// Also rewrites the tree to make Java's implicit behaviour explicit. Throws RegexRefusal if Java's result cannot be
// guaranteed for any text. `whole` is true for a full match, and false for a search.
RegexStudy study_regex(RegexNode* tree, bool whole = true);

}  // namespace graft::cypher
