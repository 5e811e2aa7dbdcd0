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

// Holds a statement back while a full-text index that it seems to search is being built, and takes the time off its
// limit. That only saves work: whenever the statement runs earlier, each search reads the entities instead of the
// index. False: there is nothing to wait for, and `done` is not called. Io role; *statement must outlive the wait.
bool await_searched_indexes(RequestFlow& flow, const StatementServices& services, const storage::VersionRef& version,
                            Statement* statement, std::function<void(Status)> done);
bool may_search_text(const Statement& statement);  // a cheap test before that

}  // namespace graft::server
