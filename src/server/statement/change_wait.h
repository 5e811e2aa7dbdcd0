#pragma once

// db.cdc.wait holds no thread and no version: its statement ends, waits here, and runs again (cypher::ChangeWait).

#include <functional>

#include "server/statement/request_flow.h"

namespace graft::server {

// Whether the statement's last run ended in order to wait.
inline bool wants_commit(const Statement& statement) {
  return statement.change_wait != nullptr && statement.change_wait->seen && !statement.canceller->cancelled();
}

// Calls back when this member has applied a commit that may concern the statement, or at its deadline. kUnavailable:
// the member is not current, so that silence proves nothing. Io role.
void await_commit(RequestFlow& flow, const StatementSetting& setting, std::shared_ptr<cypher::ChangeWait> wait,
                  std::function<void(Status)> done);

}  // namespace graft::server
