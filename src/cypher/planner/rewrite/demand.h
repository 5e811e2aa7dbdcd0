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

// What `n` needs of its left side, if `above` is needed of it.
Demand demand_on_left(const PlanNode& n, Demand above, Arena* arena);
Demand demand_on_right(const PlanNode& n, const Demand& above);

// Makes the path search at *link, or the one that *link has to stay clear of, find only what is needed. It may put
// further operators there.
void meet_demand(PlanNode** link, const Demand& demand, PlanDraft* draft);

}  // namespace graft::cypher
