#pragma once

#include "cypher/query.h"
#include "replication/replica.h"

namespace graft::server {

// db.bolt.listRaftHealth and db.bolt.listRaftEvents. They answer from memory, even without a quorum. The replica
// outlives the registry.
void add_health_procedures(cypher::ProcedureRegistry& registry, const replication::Replica& replica);

// A time of the wall clock as a datetime in UTC, in whole milliseconds.
graph::Value wall_time_value(env::Duration wall);

}  // namespace graft::server
