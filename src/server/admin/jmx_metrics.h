#pragma once

#include "cypher/query.h"
#include "env/file.h"
#include "replication/replica.h"

namespace graft::server {

// dbms.queryJmx: the metrics for :sysinfo in cypher-shell and Neo4j Browser, under Neo4j's names. Metrics with no
// counterpart here, such as the page cache, have no rows. `directory` is the server's. The arguments outlive the
// registry.
void add_jmx_procedure(cypher::ProcedureRegistry& registry, const replication::Replica& replica, env::FileSystem& files,
                       std::string directory);

}  // namespace graft::server
