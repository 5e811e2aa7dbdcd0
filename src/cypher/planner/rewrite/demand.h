#pragma once

// Which of an operator's rows the operators above it need. DISTINCT, EXISTS, min() and ORDER BY ... LIMIT let most
// paths of a pattern go unseen, and then the path search need not list them.

#include "cypher/plan/plan_draft.h"

namespace graft::cypher {

// Unless every_row: of the rows that agree in the `observed` slots, only `count` are needed, those with the least sum
// of the `least` slots.
struct Demand {
  bool every_row = true;
  SlotSet observed, least;
  Expr* count = nullptr;  // null: 1

  static Demand one_row() { return {.every_row = false}; }
};

// The demand of `n` on its left input, given the demand `above` on the output of `n`.
Demand demand_on_left(const PlanNode& n, Demand above, Arena* arena);
Demand demand_on_right(const PlanNode& n, const Demand& above);

// Restricts a path search to the paths that the demand needs. The search is *link itself, or the search whose
// relationships *link must not reuse. May insert further operators at *link.
void meet_demand(PlanLink* link, const Demand& demand, PlanDraft* draft);

}  // namespace graft::cypher
