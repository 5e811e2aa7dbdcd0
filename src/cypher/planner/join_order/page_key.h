#pragma once

// A loop that takes pages without ORDER BY, and continues at the last key of each page, relies on the order of that
// key. Such a loop shows as a lower bound on an id or an indexed key that the statement passes on. Only the text and
// the schema decide this, because a verdict by statistics could change in the middle of a loop.

#include <span>
#include <vector>

#include "cypher/planner/join_order/cardinality_estimator.h"
#include "cypher/planner/join_order/wanted_order.h"

namespace graft::cypher {

// The labels whose indexes made a property a page key. Except for the first, they may be unrelated to the entity.
enum class IndexedUnder {
  kWrittenLabels,
  kAnyLabel,    // the pattern gives the entity no plain label, or a computed one
  kOtherLabel,  // the entity's labels in the text have no such index
};

struct PageKey {
  std::vector<OrderKey> order;  // an id, a property, or the parts of a keyset cursor
  const Expr* bound = nullptr;
  Slot holder = kNoSlot;  // the node of the pattern that the bound reads, and that has to be found first
  Position position;      // of the condition
  bool is_unique = false;
  IndexedUnder indexed_under = IndexedUnder::kWrittenLabels;
  bool skips_ties = false;  // the bound is `>`, and the index has ties. Only a warning depends on this

  bool is_borrowed() const { return indexed_under == IndexedUnder::kOtherLabel; }
};

// The keys of the pattern that a loop could page through: the unique ones first, and otherwise as they are written.
// Borrowed keys come last. `bound` has the slots that are set before the pattern.
std::vector<PageKey> page_keys_of(const QueryGraph& g, const SlotSet& bound, std::span<Clause* const> following,
                                  const CardinalityEstimator& estimates, PlanDraft* draft);

}  // namespace graft::cypher
