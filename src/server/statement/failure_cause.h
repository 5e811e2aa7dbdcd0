#pragma once

// Some errors are only symptoms. For example, "not found" can result from damaged pages, which read as absent, or from
// the replacement of a database. failure_cause() maps such an error to its cause, which drivers can retry.

#include "base/result.h"
#include "replication/replica.h"
#include "server/statement/transaction_registry.h"

namespace graft::server {

// `failed` is the transaction in which the error occurred, or null.
Error failure_cause(const Error& error, const replication::Replica& replica, const RunningTransaction* failed);

// Completes the message of interrupted work by its effect, which is not known where the interruption arises.
Error with_advice(Error error);

}  // namespace graft::server
