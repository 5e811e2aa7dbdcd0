#pragma once

// Finds an entry in a stored map without decoding the other entries.

#include <string_view>

#include "graph/value/value.h"

namespace graft::graph {

inline bool is_encoded_map(std::string_view encoded) {
  return !encoded.empty() && encoded[0] == static_cast<char>(ValueType::kMap);
}

// Returns the encoded value of the entry, or nothing if there is none. The map must be well-formed, as stored ones are.
std::string_view find_in_encoded_map(std::string_view map, std::string_view key);

}  // namespace graft::graph
