#pragma once

#include "cypher/plan/plan.h"

namespace graft::cypher {

// Whether running this part of the plan may change the graph. If so, LIMIT must not stop it early.
bool may_write(const PlanNode& plan);
// The same for this operator alone.
bool writes_itself(const PlanNode& node);

// Whether the operator calls a procedure that divides its changes into batches.
bool calls_batches(const PlanNode& node);
// Whether such a procedure may commit its batches: it is in the plan's main line, and nothing writes before it.
bool begins_with_batches(const PlanNode& plan);

}  // namespace graft::cypher
