#pragma once

// Describes a client's write to the reservation table (replication/commit/contention).

#include <memory>

#include "server/statement/statement.h"

namespace graft::server {

// `prepared` may be null. `number` counts the statements of an explicit transaction from 1.
replication::StatementTag tag_of(const StatementSetting& setting, const Statement& statement, const Prepared& prepared,
                                 uint64_t number = 0);

// `first` is the transaction's first statement. A wait for a reservation is aborted when `canceller` fires, when the
// transaction is terminated, or when the transaction has been open for `limit`.
replication::Requester requester_of(const StatementSetting& setting, const Statement& first,
                                    std::shared_ptr<const Canceller> canceller, TimeLimit limit);

// For an auto-commit statement.
replication::Requester requester_of(const StatementSetting& setting, const Statement& statement);

}  // namespace graft::server
