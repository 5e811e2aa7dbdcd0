#pragma once

#include "cypher/plan/plan.h"
#include "cypher/planner/join_order/cardinality_estimator.h"

namespace graft::cypher {

// Removes redundant label checks from a filter, an optional expansion, a path search or a multiway join. A check is
// redundant if the counts prove that every node reached over that relationship type has the label. A filter may be left
// without predicates.
void drop_proved_labels(PlanNode* node, const CardinalityEstimator& estimates);

}  // namespace graft::cypher
