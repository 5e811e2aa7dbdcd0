#pragma once

#include <absl/strings/match.h>

#include <string_view>

namespace graft::cypher {

// Whether a key names this field of a temporal value, a duration or a point. Case does not matter.
inline bool names_field(std::string_view key, std::string_view field) {
  return key.size() == field.size() && absl::EqualsIgnoreCase({key.data(), key.size()}, {field.data(), field.size()});
}

}  // namespace graft::cypher
