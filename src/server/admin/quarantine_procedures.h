#pragma once

#include "cypher/query.h"
#include "replication/health/quarantine.h"

namespace graft::server {

// Adds dbms.quarantine.list and dbms.quarantine.clear. Both work on any member, also without a quorum.
void add_quarantine_procedures(cypher::ProcedureRegistry& registry, replication::Quarantine& quarantine,
                               const env::Clock& clock);

}  // namespace graft::server
