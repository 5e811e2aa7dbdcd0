#pragma once

#include "sim/cluster.h"

namespace graft::sim {

// Checks the conditions that must hold soon after the last fault: each member is ready, counts no other member as away,
// and has a routing table with the leader as writer and all members as routers. The error names a condition that does
// not hold yet.
Status check_routing(SimCluster& cluster);

}  // namespace graft::sim
