#pragma once

// A loop that takes pages without ORDER BY, and continues at the last key of each page, relies on the order of that
// key. Such a loop shows as a bound on an indexed key that the statement passes on.

#include <span>
#include <vector>

#include "cypher/planner/join_order/cardinality_estimator.h"
#include "cypher/planner/join_order/wanted_order.h"

namespace graft::cypher {

struct PageKey {
  // By precedence. Only the keys before kUnordered get an order.
  enum class Kind : uint8_t {
    kUnique,     // nearly
    kFewTies,    // far fewer entities share a value than fit on a page
    kLiteral,    // like kUnique, but only a loop that generates its text can have this bound
    kUnordered,  // the key has many ties or an upper bound, so most such statements are no loops
  };
  Kind kind = Kind::kUnordered;
  std::vector<OrderKey> order;  // the id of a node, a property, or the properties of a keyset cursor
  const Expr* bound = nullptr;
  Slot holder = kNoSlot;  // the node of the pattern that the bound reads, and that has to be found first
  Position position;      // of the condition
  bool excludes_bound = false;
};

// The keys of the pattern that a loop could page through, by their kinds and then as they are written. Beside a
// key of kUnique, literal bounds do not count. `bound` has the slots that are set before the pattern.
std::vector<PageKey> page_keys_of(const QueryGraph& g, const SlotSet& bound, std::span<Clause* const> following,
                                  double page_rows, const CardinalityEstimator& estimates, PlanDraft* draft);

}  // namespace graft::cypher
