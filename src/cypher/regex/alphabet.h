#pragma once

// Alphabet reduction. RE2 compiles a class such as \p{L} to over a thousand instructions, and repeats them for each
// iteration of a counted loop. But a pattern distinguishes only a few equivalence classes of characters. translate()
// replaces each character of a text with its class's representative, and reduce() drops the pattern's ranges that
// contain no representative. A representative has the same UTF-8 length as the characters that it replaces, so match
// offsets are preserved. ASCII characters represent themselves.

#include <optional>
#include <string>
#include <vector>

#include "cypher/regex/regex_tree.h"

namespace graft::cypher {

class ReducedAlphabet {
 public:
  // Returns nullopt if reduction does not pay, because the pattern has no large class or too many distinct classes.
  static std::optional<ReducedAlphabet> of(const RegexNode& tree);

  void reduce(RegexNode* tree) const;
  void translate(std::string* text) const;

 private:
  // The non-ASCII characters, cut into intervals that no class splits: each interval's start and representative.
  std::vector<CodePoint> starts_, representative_of_;
  std::vector<CodePoint> representatives_;  // ascending
};

}  // namespace graft::cypher
