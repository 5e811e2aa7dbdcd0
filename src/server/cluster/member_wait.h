#pragma once

// WAIT, of the commands for databases.

#include <functional>
#include <string>

#include "server/statement/statement.h"

namespace graft::server {

// Calls back when each member has applied the bookmark, is away, or has used up the time, with a row for each: address,
// state, message, success. Io role.
void wait_for_members(const StatementSetting& setting, std::string bookmark, env::Duration time,
                      std::function<void(cypher::RowBatch)> done);

}  // namespace graft::server
