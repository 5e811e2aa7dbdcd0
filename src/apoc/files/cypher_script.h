#pragma once

// A part of the graph as the statements that create it, in the form of APOC's export without its optimizations.

#include <string>
#include <vector>

#include "apoc/procedures/subgraph.h"

namespace graft::cypher {

// Statements without their semicolons, in the order in which they are to run.
struct CypherScript {
  std::vector<std::string> nodes, schema, relationships, cleanup;
  uint64_t properties = 0;
};

// The script creates the stored entities of `part`, the nodes of its relationships, and the indexes and constraints on
// their labels and types. Both functions throw QueryError.
CypherScript make_cypher_script(QueryContext& context, const apoc::Subgraph& part);
CypherScript make_schema_script(QueryContext& context);  // all indexes and constraints

}  // namespace graft::cypher
