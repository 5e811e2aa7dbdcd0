#pragma once

// A loop that takes pages without ORDER BY, and continues after the greatest key of each page, relies on the order of
// that key. Such a loop shows as a lower bound on an indexed key that the statement passes on, and whose values are
// nearly unique.

#include <span>
#include <vector>

#include "cypher/planner/join_order/cardinality_estimator.h"
#include "cypher/planner/join_order/wanted_order.h"

namespace graft::cypher {

struct PageKey {
  std::vector<OrderKey> order;  // the id of a node, a property, or the properties of a keyset cursor
  const Expr* bound = nullptr;
  Slot holder = kNoSlot;  // the node of the pattern that the bound reads, and that has to be found first
  Position position;      // of the condition
  bool has_ties = false;  // many entities share a value, so the key orders no page, although a loop may rely on it
};

// The keys of the pattern that a loop could page through, in the order in which they are written. Keys with ties count
// only if there is no other. `bound` has the slots that are set before the pattern.
std::vector<PageKey> page_keys_of(const QueryGraph& g, const SlotSet& bound, std::span<Clause* const> following,
                                  const CardinalityEstimator& estimates, PlanDraft* draft);

}  // namespace graft::cypher
