#include "cypher/runtime/text_positions.h"

#include <algorithm>

#include "base/utf8.h"

namespace graft::cypher {

size_t code_points(std::string_view text) {
  return text.size() - static_cast<size_t>(std::count_if(text.begin(), text.end(), is_utf8_continuation));
}

size_t byte_offset(std::string_view text, size_t index) {
  size_t seen = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (!is_utf8_continuation(text[i]) && seen++ == index) return i;
  }
  return text.size();
}

size_t TextPositions::offset(const graph::Value& text, size_t index) {
  const std::string_view all = text.as_string();
  const Known* known = find(text);
  if (known == nullptr) return byte_offset(all, index);
  if (index >= known->length) return all.size();
  if (known->offsets.empty()) return index;
  const size_t from = known->offsets[index / kStep];
  return from + byte_offset(all.substr(from), index % kStep);
}

size_t TextPositions::length(const graph::Value& text) {
  const Known* known = find(text);
  return known == nullptr ? code_points(text.as_string()) : known->length;
}

const TextPositions::Known* TextPositions::find(const graph::Value& text) {
  constexpr size_t kLong = 1024;
  const std::string_view all = text.as_string();
  Known* known = all.size() < kLong ? nullptr : known_.find(text, all.data());
  if (known == nullptr || known->indexed) return known;
  known->indexed = true;
  known->length = code_points(all);
  if (known->length == all.size()) return known;
  known->offsets.reserve(known->length / kStep + 1);
  for (size_t at = 0; at < all.size(); at += byte_offset(all.substr(at), kStep)) known->offsets.push_back(at);
  return known;
}

}  // namespace graft::cypher
