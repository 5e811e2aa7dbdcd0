#include "cypher/search/text_distance.h"

#include <algorithm>

#include "cypher/functions/unicode.h"

namespace graft::cypher {

WildcardPattern::WildcardPattern(std::string_view pattern,
                                 const std::function<std::string(std::string_view)>& normalize) {
  std::string literal;
  auto flush = [&] {
    for (uint32_t c : decode_utf8(normalize(literal))) parts_.push_back(c);
    literal.clear();
  };
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] == '*' || pattern[i] == '?') {
      flush();
      parts_.push_back(pattern[i] == '*' ? kAny : kOne);
    } else {
      if (pattern[i] == '\\' && i + 1 < pattern.size()) ++i;
      literal.push_back(pattern[i]);
    }
  }
  flush();
}

std::string WildcardPattern::literal_prefix() const {
  std::string out;
  for (uint32_t c : parts_) {
    if (c == kAny || c == kOne) break;
    append_utf8(c, &out);
  }
  return out;
}

// Backtracks only to the last *: linear for usual patterns, and at most pattern length times term length.
bool WildcardPattern::matches(std::string_view text) const {
  std::vector<uint32_t> term = decode_utf8(text);
  size_t at = 0, part = 0, star = parts_.size(), behind_star = 0;
  while (at < term.size()) {
    if (part < parts_.size() && parts_[part] != kAny && (parts_[part] == kOne || parts_[part] == term[at])) {
      ++at;
      ++part;
    } else if (part < parts_.size() && parts_[part] == kAny) {
      star = part++;
      behind_star = at;
    } else if (star != parts_.size()) {
      part = star + 1;
      at = ++behind_star;
    } else {
      return false;
    }
  }
  while (part < parts_.size() && parts_[part] == kAny) ++part;
  return part == parts_.size();
}

}  // namespace graft::cypher
