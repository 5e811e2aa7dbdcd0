#pragma once

#include <memory>

#include "cypher/query.h"
#include "replication/replica.h"
#include "server/config/config.h"

namespace graft::server {

// db.bolt.listRaftNodes, getRaftStatus (any member, local view), and, run by the calling session, db.bolt.addRaftNode,
// addRaftLearnerNode, removeRaftNode, transferRaftLeader. dbms.system.info and dbms.config.list (administrators) are
// TuGraph's. The arguments outlive the registry.
void add_server_procedures(cypher::ProcedureRegistry& registry, replication::Replica& replica, const Config& config,
                           const env::Clock& clock);

const char* state_text(replication::ReplicaState state);  // "waiting for peers"

// The text of db.bolt.getRaftStatus: JSON. state_sums: of the version that the caller reads.
std::string raft_status_json(const replication::ReplicaStatus& status, const std::string& state_sums);

}  // namespace graft::server
