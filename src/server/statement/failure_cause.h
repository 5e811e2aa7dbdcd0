#pragma once

// Some errors are only symptoms: damaged pages read as absent, and a database that is replaced loses its number. A
// client is told the cause instead, as an error that drivers retry.

#include "base/result.h"
#include "replication/replica.h"
#include "server/statement/transaction_registry.h"

namespace graft::server {

// failed: the transaction that has the error; may be null.
Error failure_cause(const Error& error, const replication::Replica& replica, const RunningTransaction* failed);

}  // namespace graft::server
