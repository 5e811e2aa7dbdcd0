#pragma once

// Alphabet reduction. RE2 spells out a class such as \p{L} in over a thousand instructions, and again for each round of
// a counted loop. But a pattern tells only a few kinds of characters apart. So each character of a text is replaced by
// the representative of its kind, and the classes need to hold only those. A representative is as long in UTF-8 as the
// characters that it stands for, so matches keep their places. ASCII stands for itself.

#include <optional>
#include <string>
#include <vector>

#include "cypher/regex/regex_tree.h"

namespace graft::cypher {

class ReducedAlphabet {
 public:
  // Nothing if it does not pay: the pattern has no large class, or too many different ones.
  static std::optional<ReducedAlphabet> of(const RegexNode& tree);

  void reduce(RegexNode* tree) const;
  void translate(std::string* text) const;

 private:
  // The characters beyond ASCII, in intervals that no class of the pattern divides.
  std::vector<CodePoint> starts_, representative_of_;
  std::vector<CodePoint> representatives_;  // ascending
};

}  // namespace graft::cypher
