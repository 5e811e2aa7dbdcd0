#pragma once

// Graph read helpers for the workloads.

#include <cstdint>
#include <string_view>
#include <vector>

#include "graph/read/view.h"

namespace graft::sim {

std::vector<graph::NodeId> nodes_of(const graph::GraphView& view, std::string_view label);
// Returns -1 if absent or not an integer.
int64_t integer_property(const graph::GraphView& view, graph::NodeId node, std::string_view key);

}  // namespace graft::sim
