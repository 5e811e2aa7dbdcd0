#pragma once

#include "cypher/query.h"
#include "replication/replica.h"

namespace graft::server {

// db.bolt.listRaftHealth and db.bolt.listRaftEvents. They answer from memory, even without a quorum. The replica
// outlives the registry.
void add_health_procedures(cypher::ProcedureRegistry& registry, const replication::Replica& replica);

}  // namespace graft::server
