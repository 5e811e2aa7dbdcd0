#pragma once

// Gives a path search the folds that prune it, and a summary (paths/path_summary.h) if the operators above it need less
// than the list of its paths. It looks through the projections, filters, unwinds and pattern tests above the search.
//
// The search decides only while it runs whether a row is a listed path or a part of the summary. So an expression `e`
// above it becomes CASE WHEN summarised THEN <result of the search> ELSE e END, and means what it meant for a listed
// path.

#include "cypher/planner/rewrite/demand.h"

namespace graft::cypher {

// Whether plan_path_folds() for the parent, or for an operator further up, has dealt with its left input `n`.
bool is_covered_by(const PlanNode& n, const PlanNode& parent);

// Call from the top down, for each operator that is not covered. `demand` and `needed` concern its output.
// may_end_early: the operators above may need only its first rows.
void plan_path_folds(PlanNode* n, const Demand& demand, const SlotSet& needed, bool may_end_early, PlanDraft* draft);

// For a plan whose rows are only counted. Returns the slot of the rows' weights, or kNoSlot if there is no summary.
Slot plan_path_count(PlanNode* top, PlanDraft* draft);

}  // namespace graft::cypher
