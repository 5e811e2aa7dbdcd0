#pragma once

// A part of the graph as the statements that create it, in the form of APOC's export without its optimizations.

#include <set>
#include <string>
#include <vector>

#include "cypher/runtime/query_context.h"

namespace graft::cypher {

// Statements without their semicolons, in the order in which they are to run.
struct CypherScript {
  std::vector<std::string> nodes, schema, relationships, cleanup;
  uint64_t properties = 0;
};

// nodes: includes the ends of the relationships. The schema is that of their labels and types. Throws QueryError.
CypherScript make_cypher_script(QueryContext& context, const std::set<graph::NodeId>& nodes,
                                const std::set<graph::RelationshipId>& relationships);

}  // namespace graft::cypher
