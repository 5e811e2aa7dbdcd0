#pragma once

#include "graph/history/ordered_entities.h"

namespace graft::graph {

// Adds every entity that differs between two roots of one store, and perhaps some that do not. Reads only the pages
// that the roots do not share. Both views must be unrestricted versions. The work is charged to the WorkMeter.
void add_unshared_entities(const GraphView& a, const GraphView& b, OrderedEntities* out);

}  // namespace graft::graph
