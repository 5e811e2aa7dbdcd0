#pragma once

// Finds an entry in a stored map, or an item in a stored list, without decoding the others.

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "graph/value/value.h"

namespace graft::graph {

inline bool is_encoded_map(std::string_view encoded) {
  return !encoded.empty() && encoded[0] == static_cast<char>(ValueType::kMap);
}

// Follows the path as far as it leads through maps, and sets *steps to the number of keys that were followed. Returns
// the encoded value there, or nothing if an entry is missing. The value must be well-formed, as stored ones are.
std::string_view follow_encoded_path(std::string_view encoded, std::span<const std::string> path, size_t* steps);

// The truth of `item IN list`: 1, 0, or -1 for null. Returns nullopt if that takes decoding, as it does unless the item
// is a string or an integer.
std::optional<int> find_in_encoded_list(std::string_view list, const Value& item);

}  // namespace graft::graph
