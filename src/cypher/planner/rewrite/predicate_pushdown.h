#pragma once

#include <span>

#include "cypher/plan/plan_draft.h"

namespace graft::cypher {

// If the first clause is a MATCH, moves predicates of later clauses into its WHERE, where they can select an index or a
// join: `MATCH (p:Part) WITH p AS q WHERE q.id = 7`. bound: the slots that are set before the MATCH.
void push_down_predicates(std::span<Clause* const> clauses, const SlotSet& bound, PlanDraft* draft);

}  // namespace graft::cypher
