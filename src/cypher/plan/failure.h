#pragma once

// Finds the predicates that can raise an error for some rows but not for all rows.

#include <vector>

#include "cypher/plan/plan.h"

namespace graft::cypher {

// Returns false if the predicate never fails, or fails on all rows alike. Its subqueries must already be planned.
bool may_fail(const Expr& predicate, const std::vector<SlotInfo>& slots);

// Returns the kRecheck expression if the operator is a recheck filter, otherwise null.
const Expr* recheck_of(const PlanNode& node);

}  // namespace graft::cypher
