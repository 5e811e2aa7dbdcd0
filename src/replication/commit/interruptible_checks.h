#pragma once

#include <absl/functional/function_ref.h>

#include "replication/commit/requests.h"

namespace graft::replication {

// Calls `check`, which runs the transaction's deferred checks after its statements have ended. Conditions and a search
// for cycles can take long, so they end with the error of `interruption`, which may be null.
Status check_interruptibly(graph::GraphTransaction& transaction, const Requester::Interruption& interruption,
                           absl::FunctionRef<Status()> check);

}  // namespace graft::replication
