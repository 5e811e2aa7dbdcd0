#pragma once

#include <memory>

#include "cypher/query.h"
#include "server/config/config.h"
#include "server/statement/connection_registry.h"
#include "server/statement/transaction_registry.h"

namespace graft::server {

// Neo4j's tx.setMetaData, tx.getMetaData, dbms.info, dbms.showCurrentUser, dbms.listCapabilities, dbms.listConfig and
// dbms.listConnections.
void add_dbms_procedures(cypher::ProcedureRegistry& registry, const Config& config,
                         const std::shared_ptr<TransactionRegistry>& transactions,
                         const std::shared_ptr<ConnectionRegistry>& connections);

}  // namespace graft::server
