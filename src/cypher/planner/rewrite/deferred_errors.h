#pragma once

// A predicate is evaluated as early as its variables allow, and so on rows that a guard or the rest of the pattern will
// reject. Which those are depends on the plan, so it must not fail on them. Instead it lets such a row pass
// (Expr::defers_errors), and a recheck at the end of the clause evaluates it again on the rows that are left, but only
// once some predicate of the statement has failed.
//
// A join that counts matches has no such rows. Its recheck has a plan instead of children, which lists the matches.

#include <vector>

#include "cypher/plan/plan_draft.h"

namespace graft::cypher {

// For the operators of one MATCH or WHERE: those from *top down to `input`, which is null or belongs to an earlier
// clause. Puts a recheck at *top if one is needed.
void defer_errors(PlanNode** top, const PlanNode* input, PlanDraft* draft);

// Puts a recheck above *top. listing: its plan, or null.
void add_recheck(PlanNode** top, std::vector<Expr*> predicates, PlanNode* listing, PlanDraft* draft);

}  // namespace graft::cypher
