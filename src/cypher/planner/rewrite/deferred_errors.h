#pragma once

// A predicate is evaluated as early as its variables allow, and so also on rows that a guard or the rest of the pattern
// will reject. Those rows depend on the plan, so an error on one must not fail the statement. Instead the predicate
// lets the row pass (Expr::defers_errors). If any predicate of the statement has failed in this way, a recheck at the
// end of the clause evaluates the predicate again on the surviving rows.
//
// The key of a seek may have Expr::defers_errors too. If it fails, the seek gives up in favour of its fallback, or
// else returns all entities that it could have found. A filter above then meets the error.
//
// A join that only counts matches has no rows to recheck. Instead of children, its recheck has a plan that lists the
// matches.

#include <vector>

#include "cypher/plan/plan_draft.h"

namespace graft::cypher {

// For the operators of one MATCH or WHERE: those from *top down to `input`, which is null or belongs to an earlier
// clause. Puts a recheck at *top if one is needed.
void defer_errors(PlanLink* top, const PlanNode* input, PlanDraft* draft);

// Makes all predicates from `top` down defer their errors, and returns those. The caller has to recheck them.
std::vector<Expr*> defer_all_errors(const PlanNode* top, const std::vector<SlotInfo>& slots);

// Puts a recheck above *top. listing: its plan, or null.
void add_recheck(PlanLink* top, std::vector<Expr*> predicates, PlanNode* listing, PlanDraft* draft);

}  // namespace graft::cypher
