#pragma once

// Reads that a client's running statements start on other members. Unlike those of MemberClients they may take long
// and have many rows, which a worker takes as it needs them.

#include <memory>
#include <string>

#include "server/cluster/leader_client.h"

namespace graft::server {

// For one session. client: "address:port".
std::shared_ptr<cypher::OtherMembers> make_other_members(std::shared_ptr<const StatementServices> services,
                                                         std::string client, ClientLogin login);

}  // namespace graft::server
