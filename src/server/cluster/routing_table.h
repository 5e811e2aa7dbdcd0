#pragma once

#include <string>

#include "graph/value/value.h"
#include "replication/members/routes.h"

namespace graft::server {

// The reply to ROUTE. own_address, when not empty, replaces the address of a sole member.
// seconds_to_live: how long a driver may keep it. database: as the client named it; drivers keep the table under the
// name that comes back.
graph::Value routing_table(const replication::ReplicaStatus& status, const replication::Routes& routes,
                           const std::string& own_address, const std::string& database, int64_t seconds_to_live);

}  // namespace graft::server
