#pragma once

// Registers the groups of TuGraph's procedures, and declares their shared helpers and the adaptation to TuGraph's
// dialect.

#include <memory>
#include <string>

#include "cypher/procedures/registry.h"

namespace graft::cypher {

// db.addVertexVectorIndex ... indexes: as for add_search_procedures.
void add_vertex_vector_procedures(ProcedureRegistry& registry, const std::shared_ptr<VectorIndexes>& indexes);
void add_alteration_procedures(ProcedureRegistry& registry);    // db.alterLabelAddFields ..., db.deleteLabel
void add_upsert_procedures(ProcedureRegistry& registry);        // db.upsertVertex, db.upsertEdge
void add_algorithm_procedures(ProcedureRegistry& registry);     // algo.shortestPath ...
void add_schema_procedures(ProcedureRegistry& registry);        // db.createVertexLabel, db.addIndex ...
void add_graph_procedures(ProcedureRegistry& registry);         // dbms.graph.createGraph ...
void add_plugin_procedures(ProcedureRegistry& registry);        // db.plugin.*
void add_security_procedures(ProcedureRegistry& registry);      // dbms.security.*
void add_catalog_procedures(ProcedureRegistry& registry);       // db.vertexLabels, db.indexes ...
void add_allowed_host_procedures(ProcedureRegistry& registry);  // dbms.security.listAllowedHosts ...
void add_task_procedures(ProcedureRegistry& registry);          // dbms.task.*
void add_tugraph_procedures(ProcedureRegistry& registry);       // db.subgraph, spatial.distance, db.warmup ...

graph::Value tugraph_json_text(const graph::Value& value);  // for a value without entities
Dialect dialect_of(const ProcedureCall& call);
// The label's or relationship type's number. Throws kLabelNotFound.
uint32_t known_token(const graph::Catalog& catalog, graph::EntityKind entity, const std::string& name);

// Call last. Columns of maps become JSON text, and only administrators may drop the graph.
void adapt_to_tugraph_dialect(ProcedureRegistry& registry);

}  // namespace graft::cypher
