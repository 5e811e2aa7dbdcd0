#pragma once

// Tolerant accessors for an answer whose shape depends on the server's product and version. A part that is missing or
// has another type is returned as empty. The results live as long as the argument.

#include <span>
#include <string_view>

#include "base/error.h"
#include "graph/value/value.h"

namespace graft::tools {

inline const graph::Value& part_of(const graph::Value& map, std::string_view key) {
  static const graph::Value kMissing;
  const graph::Value* part = map.type() == graph::ValueType::kMap ? map.find(key) : nullptr;
  return part != nullptr ? *part : kMissing;
}

inline std::span<const graph::Value> items_of(const graph::Value& list) {
  return list.type() == graph::ValueType::kList ? list.items() : std::span<const graph::Value>();
}

inline std::string_view text_of(const graph::Value& text) {
  return text.type() == graph::ValueType::kString ? text.as_string() : "";
}

inline Error malformed_answer() {
  return {ErrorCode::kRequestInvalid,
          "the server's answer is malformed: check that it is a Neo4j, a TuGraph or a Graft"};
}

}  // namespace graft::tools
