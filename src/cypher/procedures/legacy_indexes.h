#pragma once

// Indexes as programs for Neo4j 4.4 make and list them. Their B-tree index is a range index.

#include <vector>

#include "cypher/procedures/builtin.h"

namespace graft::cypher {

void add_legacy_index_procedures(ProcedureRegistry& registry);  // db.createIndex, db.createUniquePropertyConstraint

// For db.indexes().
std::vector<ProcedureOutput> legacy_index_columns();
Row legacy_index_row(const graph::GraphView& view, const graph::IndexDefinition& index);

}  // namespace graft::cypher
