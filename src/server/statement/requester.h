#pragma once

// Describes a client's write to the reservation table (replication/commit/reservations.h).

#include <memory>

#include "server/statement/statement.h"

namespace graft::server {

// `first` is the transaction's first statement. A wait for a reservation is aborted when `canceller` fires, when the
// transaction is terminated, or when the transaction has been open for `limit`.
replication::Requester requester_of(const StatementSetting& setting, const Statement& first,
                                    std::shared_ptr<const Canceller> canceller, TimeLimit limit);

// For an auto-commit statement.
inline replication::Requester requester_of(const StatementSetting& setting, const Statement& statement) {
  return requester_of(setting, statement, statement.canceller, {statement.timeout, statement.timeout_code});
}

}  // namespace graft::server
