#pragma once

// Implements the WAIT clause of database commands.

#include <functional>
#include <string>

#include "server/statement/statement.h"

namespace graft::server {

// Waits until every member has applied the bookmark, is unreachable, or has timed out. `done` receives one row for each
// member: address, state, message, success. Runs on an io role.
void wait_for_members(const StatementSetting& setting, std::string bookmark, env::Duration time,
                      std::function<void(cypher::RowBatch)> done);

}  // namespace graft::server
