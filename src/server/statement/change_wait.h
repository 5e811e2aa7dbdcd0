#pragma once

// db.cdc.wait holds no thread and no version: its statement ends, waits here, and runs again (cypher::ChangeWait).

#include <functional>

#include "server/statement/request_flow.h"

namespace graft::server {

// Whether the statement's last run ended in order to wait for a commit.
inline bool wants_commit(const Statement& statement) {
  return statement.change_wait != nullptr && statement.change_wait->seen && !statement.canceller->cancelled();
}

// Calls `done` when this member has applied a commit that may concern the statement, or at the wait's deadline. Passes
// kUnavailable if the member cannot confirm that it is up to date, and so may have missed changes. Runs on an io role.
void await_commit(RequestFlow& flow, const StatementSetting& setting, std::shared_ptr<cypher::ChangeWait> wait,
                  std::function<void(Status)> done);

}  // namespace graft::server
