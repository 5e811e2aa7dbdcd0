#pragma once

// Further families of TuGraph's procedures, and what its dialect changes in all of them.

#include <memory>

#include "cypher/procedures/registry.h"

namespace graft::cypher {

// db.addVertexVectorIndex ... indexes: as for add_search_procedures.
void add_vertex_vector_procedures(ProcedureRegistry& registry, const std::shared_ptr<VectorIndexes>& indexes);
void add_allowed_host_procedures(ProcedureRegistry& registry);  // dbms.security.listAllowedHosts ...
void add_task_procedures(ProcedureRegistry& registry);          // dbms.task.*
void add_tugraph_procedures(ProcedureRegistry& registry);       // db.subgraph, spatial.distance, db.warmup ...

Dialect dialect_of(const ProcedureCall& call);

// Call last. Columns of maps become JSON text, and only administrators may drop the graph.
void adapt_to_tugraph_dialect(ProcedureRegistry& registry);

}  // namespace graft::cypher
