#pragma once

// The batches of apoc.periodic.*. In the main line of an auto-commit statement they are committed like those of
// CALL { } IN TRANSACTIONS. Anywhere else they are parts of the caller's transaction, each behind a savepoint.

#include <memory>

#include "cypher/executor/executor.h"
#include "cypher/procedures/registry.h"

namespace graft::cypher {

// Whether this call of a procedure commits batches.
bool commits_batches(Executor& executor, const PlanNode& call);

// Serves one procedure call. If `commits` is set, the caller must resume the statement afterwards with
// BatchRunner::go_on_outside.
std::unique_ptr<ProcedureBatches> make_procedure_batches(Executor& executor, bool commits);

}  // namespace graft::cypher
