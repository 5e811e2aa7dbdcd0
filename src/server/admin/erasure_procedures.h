#pragma once

#include <map>

#include "cypher/query.h"
#include "server/statement/statement.h"

namespace graft::server {

// db.erasure.run and db.erasure.status (docs/secure/erasure.md).
void add_erasure_procedures(cypher::ProcedureRegistry& registry, const replication::Replica& replica);

// After an erasure, drops the statistics and plans of this member, whose statements may quote erased values. *seen
// holds the time of each database's last handled erasure, and is updated.
void forget_erased_statements(const SharedServices& services, std::map<graph::DatabaseNo, uint64_t>* seen);

}  // namespace graft::server
