#pragma once

// Finds out where the libraries would answer otherwise than Java, whose matcher has some habits that no syntax states.

#include <cstdint>
#include <string_view>

#include "cypher/regex/regex_tree.h"

namespace graft::cypher {

// What a text may have. A set of these is a bit mask.
enum TextTrait : uint8_t {
  kNonAsciiText = 1 << 0,
  kEmptyText = 1 << 1,
  kFinalLineBreak = 1 << 2,
  kOtherLineBreak = 1 << 3,  // not \n
  kSupplementaryCharacter = 1 << 4,
  kManyMarksInARow = 1 << 5,  // more than kMaxMarksInARow
  kNonAsciiCase = 1 << 6,
  kIrregularCase = 1 << 7,  // such as ß, whose folded case has two letters
};
inline constexpr int kMaxMarksInARow = 30;

// Those among the wanted traits that the text has.
uint8_t traits_of(std::string_view text, uint8_t wanted);
// "a character beyond U+FFFF", for one of the traits.
std::string_view describe_trait(uint8_t traits);

struct RegexStudy {
  bool regular = true;        // RE2 has all that it needs
  bool empty_rounds = false;  // a round of a loop may be empty: RE2 then has other groups, and ends, than Java
  uint8_t needs_icu = 0;      // texts for which RE2's anchors are not Java's
  uint8_t unanswerable = 0;   // texts for which neither library has Java's answer
};

// Also spells out in the tree what Java does implicitly. Throws RegexRefusal if no text can be answered for sure.
// whole: the pattern has to match the whole text, and is not searched for in it.
RegexStudy study_regex(RegexNode* tree, bool whole = true);

}  // namespace graft::cypher
