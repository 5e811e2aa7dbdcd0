#pragma once

// The server's part of a restore (cypher/procedures/restore.h): it replays the change sets of a copy
// (graph/write/databases/graph_copy.h) that lgraph_backup has made.

#include <string>

#include "cypher/query.h"

namespace graft::server {

void add_restore_procedures(cypher::ProcedureRegistry& registry);

// The state sums of the data and schema, which dbms.graph.continueRestore verifies after each change set.
std::string restored_sums(const graph::GraphView& view);

}  // namespace graft::server
