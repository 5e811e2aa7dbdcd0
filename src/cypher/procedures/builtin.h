#pragma once

// The engine's own procedures by family, and what all procedures share.

#include <memory>
#include <string>
#include <vector>

#include "cypher/procedures/registry.h"

namespace graft::cypher {

void add_token_procedures(ProcedureRegistry& registry);       // db.labels, db.relationshipTypes, db.propertyKeys
void add_index_procedures(ProcedureRegistry& registry);       // db.awaitIndex ...
void add_overview_procedures(ProcedureRegistry& registry);    // db.schema.*
void add_statistics_procedures(ProcedureRegistry& registry);  // db.stats.retrieve, db.clearQueryCaches
void add_cdc_procedures(ProcedureRegistry& registry);         // db.cdc.*
void add_history_procedures(ProcedureRegistry& registry);     // db.history.*
void add_undo_procedures(ProcedureRegistry& registry);        // db.undo.*
void add_snapshot_procedures(ProcedureRegistry& registry);    // db.snapshot.*
void add_repack_procedures(ProcedureRegistry& registry);      // db.repack.*
// db.index.fulltext.*, db.index.vector.* ... indexes: speeds up vector search; null: every vector is compared.
void add_search_procedures(ProcedureRegistry& registry, std::shared_ptr<VectorIndexes> indexes);
// dbms.procedures, dbms.functions, dbms.components, db.ping. They read the registry, which must outlive their calls.
void add_system_procedures(const std::shared_ptr<ProcedureRegistry>& registry);

using Row = std::vector<graph::Value>;

// The transaction of a call that writes. Throws for a read.
graph::GraphMutations& writer_of(const ProcedureCall& call);
// The names of labels or relationship types, one per row. Dropped and never used ones are not listed.
std::vector<Row> names_in_use(const ProcedureCall& call, graph::EntityKind entity);

}  // namespace graft::cypher
