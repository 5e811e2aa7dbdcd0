#pragma once

#include "cypher/plan/plan.h"
#include "cypher/planner/join_order/cardinality_estimator.h"

namespace graft::cypher {

// Takes from a filter, an optional expansion, a path search or a multiway join the label checks that every node passes
// which has the relationship by which it was found. A filter may be left without predicates.
void drop_proved_labels(PlanNode* node, const CardinalityEstimator& estimates);

}  // namespace graft::cypher
