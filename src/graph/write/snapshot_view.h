#pragma once

#include "graph/read/view.h"

namespace graft::graph {

// A private version in which the database of `present` has the graph of root `snapshot`, and no history. So it reads
// like a state of the past: with the database's element ids, and with all of today's labels for the rules to name.
GraphView view_of_snapshot(const GraphView& present, DatabaseNo snapshot);

}  // namespace graft::graph
