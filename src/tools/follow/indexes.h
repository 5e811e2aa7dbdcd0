#pragma once

// The constraints and indexes by which the follower finds the node of a row, and both ends of a foreign key.

#include "tools/follow/footprint.h"

namespace graft::tools::follow {

// Creates the missing ones, and drops the follower's other indexes. Before a repair, nodes may still violate a new key;
// unless `repaired` is set, an index then stands in for that constraint.
Status update_indexes(Client& graph, const Model& model, bool repaired);
Status drop_old_constraints(Client& graph, const Footprint& before, const Footprint& after);
// Leaves the constraints, which an import would also have created.
Status drop_indexes(Client& graph);

}  // namespace graft::tools::follow
