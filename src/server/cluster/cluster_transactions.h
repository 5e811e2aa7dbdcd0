#pragma once

// SHOW and TERMINATE TRANSACTIONS for the whole cluster, from any member.

#include <functional>
#include <string>

#include "cypher/query.h"
#include "server/statement/statement.h"

namespace graft::server {

// db.bolt.listTransactions and db.bolt.terminateTransaction.
void add_transaction_procedures(cypher::ProcedureRegistry& registry);

}  // namespace graft::server
