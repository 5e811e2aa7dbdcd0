#pragma once

// What the replica's reservations (replication/commit/reservations.h) are told of a client's write.

#include <memory>

#include "server/statement/statement.h"

namespace graft::server {

// first: the first statement of the transaction. Its waits end when `canceller` is cancelled, when the transaction is
// terminated, and when it has been open for `limit`.
replication::Requester requester_of(const StatementSetting& setting, const Statement& first,
                                    std::shared_ptr<const Canceller> canceller, TimeLimit limit);

// For an auto-commit statement.
inline replication::Requester requester_of(const StatementSetting& setting, const Statement& statement) {
  return requester_of(setting, statement, statement.canceller, {statement.timeout, statement.timeout_code});
}

}  // namespace graft::server
