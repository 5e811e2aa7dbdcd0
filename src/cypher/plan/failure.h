#pragma once

// Which predicates can fail because of the row that they are given.

#include <vector>

#include "cypher/plan/plan.h"

namespace graft::cypher {

// False: it fails on no row, or on all alike. Subqueries have to be planned.
bool may_fail(const Expr& predicate, const std::vector<SlotInfo>& slots);

// The kRecheck, if the operator is the filter for one. Else null.
const Expr* recheck_of(const PlanNode& node);

}  // namespace graft::cypher
