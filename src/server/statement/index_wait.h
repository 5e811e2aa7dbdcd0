#pragma once

#include <functional>
#include <vector>

#include "base/result.h"
#include "cypher/query.h"
#include "env/clock.h"
#include "graph/catalog/catalog.h"
#include "server/statement/request_flow.h"

namespace graft::server {

// Gives db.awaitIndex and db.awaitIndexes the handler with which they wait for this member.
void add_index_wait_handlers(cypher::ProcedureRegistry& registry);

// The full-text indexes that the statement searches, and that are being built in `view`.
std::vector<graph::SchemaTask> unfinished_searched_indexes(const cypher::PreparedQuery& query,
                                                           const Statement& statement, const graph::GraphView& view);
// Holds a statement back until they are built, and takes the time off its limit. That only saves work: whenever the
// statement runs earlier, each search reads the entities instead of the index. Io role; *statement must outlive the
// wait.
void await_indexes(RequestFlow& flow, const StatementServices& services, std::vector<graph::SchemaTask> tasks,
                   Statement* statement, std::function<void(Status)> done);

}  // namespace graft::server
