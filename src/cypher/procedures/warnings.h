#pragma once

#include <string>

#include "cypher/runtime/query_context.h"
#include "graph/catalog/stored_statement.h"

namespace graft::cypher {

// Adds a procedure's warning to the summary that the client gets.
void warn_client(const QueryContext& context, std::string description);

// Call after replacing a graph. Names the definitions of `before` that the database has no longer.
void warn_of_lost_definitions(const QueryContext& context, const graph::CatalogData::StoredStatements& before);

}  // namespace graft::cypher
