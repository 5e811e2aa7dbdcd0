#pragma once

// For the workloads: reading a version, making parameters and reading results.

#include <concepts>
#include <cstdint>
#include <string_view>
#include <vector>

#include "graph/read/view.h"

namespace graft::sim {

std::vector<graph::NodeId> nodes_of(const graph::GraphView& view, std::string_view label);
graph::Value property_of(const graph::GraphView& view, graph::NodeId node, std::string_view key);

// These two return -1 for what is absent or not an integer.
int64_t integer_property(const graph::GraphView& view, graph::NodeId node, std::string_view key);
int64_t integer_at(const std::vector<graph::List>& rows, size_t row, size_t column);
// The items of a list, likewise. Empty for any other value.
std::vector<int64_t> integers_of(const graph::Value& list);

// A name for each number. Every fourth is so long that its commit may need parts.
graph::Value name_value(uint64_t number);

template <std::integral T>
graph::Value integer(T n) {
  return graph::Value::integer(static_cast<int64_t>(n));
}

}  // namespace graft::sim
