#pragma once

// Neo4j 4.4's procedures for creating and listing indexes. A B-tree index of Neo4j 4.4 is a range index in Graft.

#include <vector>

#include "cypher/procedures/builtin.h"

namespace graft::cypher {

void add_legacy_index_procedures(ProcedureRegistry& registry);  // db.createIndex, db.createUniquePropertyConstraint

// The columns and rows of db.indexes().
std::vector<ProcedureOutput> legacy_index_columns();
Row legacy_index_row(const graph::GraphView& view, const graph::IndexDefinition& index);

}  // namespace graft::cypher
