#pragma once

#include "cypher/query.h"
#include "replication/members/memory_budget.h"
#include "server/statement/tenants.h"

namespace graft::server {

// Registers Neo4j's dbms.listPools. `budget` and `tenants` must outlive all calls of the procedure.
void add_pools_procedure(cypher::ProcedureRegistry& registry, const replication::MemoryBudget& budget,
                         Tenants& tenants);

}  // namespace graft::server
