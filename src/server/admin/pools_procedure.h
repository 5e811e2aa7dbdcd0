#pragma once

#include "cypher/query.h"
#include "replication/members/memory_budget.h"
#include "server/statement/tenants.h"

namespace graft::server {

// Neo4j's dbms.listPools. Budget and tenants outlive its calls.
void add_pools_procedure(cypher::ProcedureRegistry& registry, const replication::MemoryBudget& budget,
                         Tenants& tenants);

}  // namespace graft::server
