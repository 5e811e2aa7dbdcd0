#pragma once

#include <optional>
#include <string>
#include <vector>

#include "graph/read/view.h"

namespace graft::sim {

// Returns the roots of the view's version in ascending order. Omits shadows, which hold partly applied transactions.
std::vector<graph::DatabaseNo> whole_roots(const graph::GraphView& view);
bool has_shadow(const graph::GraphView& view);

// Reports a root that no record names, or a snapshot without a database. Neither would ever be freed.
std::optional<std::string> check_roots(const graph::GraphView& view);

}  // namespace graft::sim
