#pragma once

#include "cypher/plan/plan.h"

namespace graft::cypher {

// Applications page through an index range without ORDER BY, and rely on the order of the index. This pass sets
// `any_order` for the seeks whose order a sort or an aggregation hides, so that only those may read in another order.
void mark_hidden_order(PlanNode* top, bool hidden = false);

}  // namespace graft::cypher
