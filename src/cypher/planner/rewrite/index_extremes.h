#pragma once

#include "cypher/plan/plan_draft.h"

namespace graft::cypher {

// If the operator is an aggregation of nothing but min() and max() of one indexed property, makes the seek below it
// stop at its first row in that order. Indexes order values of all types as these functions do, and hold no nulls.
void serve_extremes(PlanNode* op, PlanDraft* draft);

}  // namespace graft::cypher
