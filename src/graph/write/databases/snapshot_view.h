#pragma once

#include "graph/read/view.h"

namespace graft::graph {

// Returns a view of a private version in which the database of `present` has the graph of root `snapshot`, and no
// history. Like any past state, the view uses the database's element ids. Its catalog also has all current labels, so
// that access rules can refer to them.
GraphView view_of_snapshot(const GraphView& present, DatabaseNo snapshot);

}  // namespace graft::graph
