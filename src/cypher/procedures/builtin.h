#pragma once

// The built-in procedures, by family.

#include <memory>
#include <string>
#include <vector>

#include "cypher/procedures/registry.h"

namespace graft::cypher {

void add_catalog_procedures(ProcedureRegistry& registry);        // listings: db.labels, db.vertexLabels, db.indexes ...
void add_index_procedures(ProcedureRegistry& registry);          // db.awaitIndex ...
void add_alteration_procedures(ProcedureRegistry& registry);     // db.alterLabelAddFields ..., db.deleteLabel
void add_upsert_procedures(ProcedureRegistry& registry);         // db.upsertVertex, db.upsertEdge
void add_algorithm_procedures(ProcedureRegistry& registry);      // algo.shortestPath ...
void add_overview_procedures(ProcedureRegistry& registry);       // db.schema.*, dbms.graph.getGraphSchema
void add_schema_procedures(ProcedureRegistry& registry);         // TuGraph's: db.createVertexLabel, db.addIndex ...
void add_apoc_meta_procedures(ProcedureRegistry& registry);      // apoc.meta.data, schema, graph ...
void add_apoc_schema_procedures(ProcedureRegistry& registry);    // apoc.schema.nodes, properties.distinct
void add_apoc_merge_procedures(ProcedureRegistry& registry);     // apoc.merge.node, relationship
void add_apoc_create_procedures(ProcedureRegistry& registry);    // apoc.create.*, apoc.atomic.*
void add_apoc_copy_procedures(ProcedureRegistry& registry);      // apoc.refactor.cloneNodes, setType
void add_apoc_cypher_procedures(ProcedureRegistry& registry);    // apoc.cypher.*, apoc.when, apoc.case, apoc.util.*
void add_apoc_periodic_procedures(ProcedureRegistry& registry);  // apoc.periodic.iterate, commit
void add_apoc_path_procedures(ProcedureRegistry& registry);      // apoc.path.*
void add_apoc_assert_procedure(ProcedureRegistry& registry);     // apoc.schema.assert
void add_apoc_property_procedures(ProcedureRegistry& registry);  // apoc.meta.nodeTypeProperties, relTypeProperties
void add_apoc_export_procedures(ProcedureRegistry& registry);    // apoc.export.cypher.*
void add_apoc_load_procedures(ProcedureRegistry& registry);      // apoc.load.json, jsonArray
void add_statistics_procedures(ProcedureRegistry& registry);     // db.stats.retrieve, db.clearQueryCaches
void add_apoc_refactor_procedures(ProcedureRegistry& registry);  // apoc.refactor.mergeNodes
void add_apoc_value_procedures(ProcedureRegistry& registry);     // apoc.coll.partition ..., apoc.help
void add_apoc_tree_procedures(ProcedureRegistry& registry);      // apoc.convert.toTree
void add_graph_procedures(ProcedureRegistry& registry);          // TuGraph's: dbms.graph.createGraph ...
void add_cdc_procedures(ProcedureRegistry& registry);            // db.cdc.*
void add_history_procedures(ProcedureRegistry& registry);        // db.history, db.undo
void add_security_procedures(ProcedureRegistry& registry);       // TuGraph's: dbms.security.*
// db.index.fulltext.*, db.index.vector.* ... indexes: speeds up vector search; null: every vector is compared.
void add_search_procedures(ProcedureRegistry& registry, std::shared_ptr<VectorIndexes> indexes);
// dbms.procedures, dbms.functions, dbms.components, db.ping. They read the registry, which must outlive their calls.
void add_system_procedures(const std::shared_ptr<ProcedureRegistry>& registry);

using Row = std::vector<graph::Value>;

// The transaction of a call that writes. Throws for a read.
graph::GraphTransaction& writer_of(const ProcedureCall& call);
// The label's or relationship type's number. Throws kLabelNotFound.
uint32_t known_token(const graph::Catalog& catalog, graph::EntityKind entity, const std::string& name);

}  // namespace graft::cypher
