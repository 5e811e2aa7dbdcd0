#pragma once

#include "cypher/plan/plan.h"

namespace graft::cypher {

// Whether this part of the plan must run completely, even if a LIMIT or a join needs none of its rows. A statement that
// only reads can have such parts too, such as a call of tx.setMetaData. Effects::writes() says whether a statement
// writes.
bool has_side_effects(const PlanNode& plan);
// The same for this operator alone.
bool has_own_side_effects(const PlanNode& node);

// Whether the operator calls a procedure that divides its changes into batches.
bool calls_batches(const PlanNode& node);
// Whether such a procedure may commit its batches: it is in the plan's main line, and nothing writes before it.
bool begins_with_batches(const PlanNode& plan);

}  // namespace graft::cypher
