#pragma once

// The filter of SEARCH, as two ordinary plans that executor/filtered_search.h runs in turns. Each hangs in a
// COLLECT expression, so that all passes of the planner see it as they see any subquery.
//
// In both plans an entity passes if the predicate fails on it with an error. Only the final hits are rechecked, so it
// does not matter which other entities a plan has come across.

#include <string>
#include <vector>

#include "cypher/plan/plan.h"

namespace graft::cypher {

struct SearchSubplans {
  Slot candidate = kNoSlot;  // the column that both plans return
  // Returns all entities with the index's labels or types that pass, possibly more than once.
  Expr* listing = nullptr;
  // Returns the entities of the list in the slot `hits` that pass.
  Expr* test = nullptr;
  Slot hits = kNoSlot;
  Expr* recheck = nullptr;      // a kRecheck of the conjuncts that may fail
  std::vector<Slot> row_slots;  // the slots of the incoming row that the predicate reads

  // The labels or types that the listing was planned for. If they were not known, it reads them from `labels_slot`.
  std::vector<std::string> labels;
  Slot labels_slot = kNoSlot;

  Turns turns;                        // the listing is method 0
  bool expects_hits_to_pass = false;  // then the listing waits for the first round of tests
};

}  // namespace graft::cypher
