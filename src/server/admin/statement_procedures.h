#pragma once

#include <memory>

#include "cypher/query.h"
#include "server/statement/statement_statistics.h"

namespace graft::server {

// Registers db.stats.statements, db.stats.indexAdvice, db.stats.clear and the QUERIES section of db.stats.retrieve.
// Each covers all members. `statistics` is null if this member collects no statistics.
void add_statement_procedures(cypher::ProcedureRegistry& registry,
                              const std::shared_ptr<StatementStatistics>& statistics);

}  // namespace graft::server
