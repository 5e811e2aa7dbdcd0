#pragma once

#include <span>

#include "cypher/plan/plan_draft.h"

namespace graft::cypher {

// If the first clause is a MATCH, merges the patterns of the following MATCH clauses into the first, so that the join
// order can begin with a filter from any clause. The merged clauses are left without patterns. Only for read-only
// statements.
void merge_matches(std::span<Clause* const> clauses, PlanDraft* draft);

}  // namespace graft::cypher
