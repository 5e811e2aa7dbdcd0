#pragma once

#include <optional>
#include <string>
#include <vector>

#include "graph/read/view.h"

namespace graft::sim {

// The roots of the view's version, ascending. Without shadows, which hold half a transaction.
std::vector<graph::DatabaseNo> whole_roots(const graph::GraphView& view);
bool has_shadow(const graph::GraphView& view);

// The violation: a root that no record names, or a snapshot of nothing. Neither would ever be freed.
std::optional<std::string> check_roots(const graph::GraphView& view);

}  // namespace graft::sim
