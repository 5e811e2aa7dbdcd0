#pragma once

// A loop that takes pages without ORDER BY, and continues after the greatest key of each page, relies on the order of
// that key. Such a loop shows as a lower bound on an indexed key whose values are nearly unique.

#include <vector>

#include "cypher/planner/join_order/cardinality_estimator.h"
#include "cypher/planner/join_order/wanted_order.h"

namespace graft::cypher {

struct PageKey {
  std::vector<OrderKey> order;  // the id of a node, a property, or the properties of a keyset cursor
  const Expr* bound = nullptr;
  Slot holder = kNoSlot;  // the node of the pattern that the bound reads, and that has to be found first
  Position position;      // of the condition
};

// The keys of the pattern that a loop could page through, in the order in which they are written. `bound` has the slots
// that are set before the pattern.
std::vector<PageKey> page_keys_of(const QueryGraph& g, const SlotSet& bound, const CardinalityEstimator& estimates,
                                  PlanDraft* draft);

}  // namespace graft::cypher
