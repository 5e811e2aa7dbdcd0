#pragma once

// A parsed regular expression. Flags are resolved: each character is a set of code points, each anchor of one kind.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cypher/runtime/query_context.h"

namespace graft::cypher {

using CodePoint = int32_t;
using CodePointRanges = std::vector<std::pair<CodePoint, CodePoint>>;  // first and last; ascending, not adjacent

enum class CaseFolding : uint8_t { kNone, kAscii, kUnicode };

enum class RegexAnchor : uint8_t {
  kTextBegin,
  kTextEnd,
  kLastLineEnd,  // $: the end of the text, or before a line break that ends it
  kLineBegin,
  kLineEnd,
  kWordBoundary,
};

struct RegexNode {
  enum class Kind : uint8_t {
    kSequence,
    kAlternation,
    kCharacter,
    kLineBreak,  // \R
    kAnchor,
    kBackReference,
    // With one child:
    kGroup,
    kAtomicGroup,
    kLookAhead,
    kLookBehind,
    kRepeat,
  };
  enum class Greed : uint8_t { kGreedy, kLazy, kPossessive };
  static constexpr uint32_t kUnbounded = INT32_MAX;

  Kind kind = Kind::kSequence;
  std::vector<RegexNode> children;
  CodePointRanges characters;                    // kCharacter
  RegexAnchor anchor = RegexAnchor::kTextBegin;  // kAnchor
  bool unix_lines = false;                       // kAnchor: only \n breaks lines
  bool unicode_words = false;                    // kAnchor: words are those of (?U)\w
  bool negated = false;                          // look-around, word boundary
  bool by_code_units = false;                    // kLookBehind: Java steps back by UTF-16 units
  bool atomic_rounds = false;                    // kRepeat: no backtracking into an iteration that has matched
  Greed greed = Greed::kGreedy;                  // kRepeat
  CaseFolding folding = CaseFolding::kNone;      // kBackReference
  uint32_t group = 0;                            // kBackReference, kGroup; 0 for a non-capturing group
  uint32_t min = 0, max = 0;                     // kRepeat
};

// An invalid or unsupported pattern. This exception never leaves cypher/regex.
struct RegexRefusal {
  std::string why;
};

struct RegexGroups {
  uint32_t count = 0;
  std::map<std::string, uint32_t> names;
};

// Throws RegexRefusal, or QueryError at the statement's limits.
RegexNode parse_regex(QueryContext& context, std::string_view pattern, RegexGroups* groups = nullptr);

}  // namespace graft::cypher
