#pragma once

#include <memory>

#include "cypher/query.h"
#include "server/statement/statement_statistics.h"

namespace graft::server {

// db.stats.statements, indexAdvice and clear, and the section QUERIES of db.stats.retrieve, each over all members.
// statistics: null if this member keeps none.
void add_statement_procedures(cypher::ProcedureRegistry& registry,
                              const std::shared_ptr<StatementStatistics>& statistics);

}  // namespace graft::server
