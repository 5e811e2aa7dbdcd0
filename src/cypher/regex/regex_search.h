#pragma once

// Searches a text for a regular expression, like Java's Matcher.find. The choice of library and the limits are as in
// regex.h. The functions throw QueryError.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cypher/runtime/query_context.h"

namespace graft::cypher {

// The matches in a text, which must outlive them. Group 0 is a whole match.
struct RegexMatches {
  std::string_view text;
  size_t groups = 1;
  std::map<std::string, uint32_t> names;  // group numbers by name
  std::vector<int32_t> bounds;  // begin and end byte offsets for each group of each match; -1 for an unmatched group

  size_t size() const { return bounds.size() / (2 * groups); }
  size_t begin(size_t match) const { return static_cast<size_t>(bounds[2 * groups * match]); }
  size_t end(size_t match) const { return static_cast<size_t>(bounds[2 * groups * match + 1]); }
  std::optional<std::string_view> group(size_t match, size_t number) const {
    const int32_t from = bounds[2 * (groups * match + number)], to = bounds[2 * (groups * match + number) + 1];
    if (from < 0) return std::nullopt;
    return text.substr(static_cast<size_t>(from), static_cast<size_t>(to - from));
  }
};

// Finds all matches. The statement keeps its last few patterns compiled. Defined in regex.cc.
RegexMatches find_matches(QueryContext& context, std::string_view text, std::string_view pattern);

// In `replacement`, $1 and ${name} refer to groups, and a backslash escapes the next character.
std::string replace_matches(QueryContext& context, std::string_view text, std::string_view pattern,
                            std::string_view replacement);

}  // namespace graft::cypher
