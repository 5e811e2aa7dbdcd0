#pragma once

#include <string>

#include "graph/value/value.h"
#include "replication/replica.h"

namespace graft::server {

// The reply to ROUTE. WRITE: the leader (empty when leader is 0); READ: all others, or the leader when alone; ROUTE:
// all. Members that have no graph yet or cannot be reached are left out: a driver would wait for their addresses until
// its connection timeout, usually 30 s. own_address, when not empty, replaces the address of a sole member.
// seconds_to_live: how long a driver may keep it. database: as the client named it; drivers keep the table under the
// name that comes back.
graph::Value routing_table(const replication::ReplicaStatus& status, const std::string& own_address,
                           const std::string& database, int64_t seconds_to_live);

}  // namespace graft::server
