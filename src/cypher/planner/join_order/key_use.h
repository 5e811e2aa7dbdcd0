#pragma once

#include <span>

#include "cypher/planner/join_order/query_graph.h"
#include "cypher/planner/join_order/wanted_order.h"

namespace graft::cypher {

// Whether the clauses that follow the pattern may return the key's value, or store it. A loop over pages needs one of
// those to continue. In doubt, the answer is true.
bool may_pass_on(const OrderKey& key, const QueryGraph& g, std::span<Clause* const> following);

SlotSet slots_read_by(std::span<Clause* const> clauses);

}  // namespace graft::cypher
