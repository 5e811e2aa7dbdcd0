#pragma once

#include <vector>

#include "cypher/plan/plan_draft.h"
#include "cypher/planner/join_order/cardinality_estimator.h"

namespace graft::cypher {

// If the clause at `first` is a MATCH, replaces it and the following MATCH clauses by a single one, so that the join
// order can begin with a key from any of them. A WITH between them is removed, or moved behind the new clause. The
// clauses themselves are not changed. `bound` has the slots that are set before. Returns how many clauses were removed.
size_t merge_matches(std::vector<Clause*>* clauses, size_t first, const SlotSet& bound,
                     const CardinalityEstimator& estimates, PlanDraft* draft);

}  // namespace graft::cypher
