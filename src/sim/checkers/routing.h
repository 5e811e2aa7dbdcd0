#pragma once

#include "sim/cluster.h"

namespace graft::sim {

// What has to hold soon after the last fault, whatever the members have been through: each is ready, counts no other
// as away, and its routing table names the leader as the writer and all members as routers. The error says what does
// not hold yet.
Status check_routing(SimCluster& cluster);

}  // namespace graft::sim
