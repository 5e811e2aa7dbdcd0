#pragma once

#include <memory>
#include <string_view>

#include "cypher/plan/plan.h"
#include "cypher/runtime/execution.h"

namespace graft::cypher {

// Runs a plan, which several executions may share. Starts at the first next(). The view and the transaction must
// outlive the execution. text: the statement, for crash reports; it must live as long as `plan`.
std::unique_ptr<Execution> start_execution(std::shared_ptr<const Plan> plan, std::string_view text, QueryMode mode,
                                           const graph::GraphView& view, graph::GraphMutations* transaction,
                                           ExecutionOptions options);

}  // namespace graft::cypher
