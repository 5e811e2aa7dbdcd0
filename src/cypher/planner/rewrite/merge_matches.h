#pragma once

#include <span>

#include "cypher/plan/plan_draft.h"

namespace graft::cypher {

// If the first clause is a MATCH, moves the patterns of the MATCH clauses that continue it into it, so that the join
// order can begin with a filter in any of them. Those clauses are left without patterns. Only for a statement that
// changes nothing.
void merge_matches(std::span<Clause* const> clauses, PlanDraft* draft);

}  // namespace graft::cypher
