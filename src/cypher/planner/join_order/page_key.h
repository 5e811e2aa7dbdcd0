#pragma once

// A loop that takes pages without ORDER BY, and continues at the last key of each page, relies on the order of that
// key. Such a loop shows as a lower bound on an id or an indexed key that the statement passes on. Only the text and
// the schema decide this, because a verdict by statistics could change in the middle of a loop.

#include <span>
#include <vector>

#include "cypher/planner/join_order/cardinality_estimator.h"
#include "cypher/planner/join_order/wanted_order.h"

namespace graft::cypher {

struct PageKey {
  std::vector<OrderKey> order;  // an id, a property, or the parts of a keyset cursor
  const Expr* bound = nullptr;
  Slot holder = kNoSlot;  // the node of the pattern that the bound reads, and that has to be found first
  Position position;      // of the condition
  bool is_unique = false;
  bool is_borrowed = false;       // only labels that the text does not give the entity have an index on it
  bool may_be_unindexed = false;  // the indexes of all labels have counted. Only a warning depends on this
  bool skips_ties = false;        // the bound is `>`, and the index has ties. Only a warning depends on this
};

// The keys of the pattern that a loop could page through: the unique ones first, and otherwise as they are written.
// Borrowed keys come last. `bound` has the slots that are set before the pattern.
std::vector<PageKey> page_keys_of(const QueryGraph& g, const SlotSet& bound, std::span<Clause* const> following,
                                  const CardinalityEstimator& estimates, PlanDraft* draft);

}  // namespace graft::cypher
