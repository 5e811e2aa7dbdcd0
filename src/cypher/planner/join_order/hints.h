#pragma once

// USING INDEX | SCAN | JOIN.

#include <cstdint>
#include <vector>

#include "cypher/planner/join_order/match_steps.h"
#include "cypher/planner/join_order/query_graph.h"
#include "cypher/runtime/execution.h"

namespace graft::cypher {

inline constexpr size_t kMaxHints = 32;  // of a MATCH; further ones are ignored

// Which hints of the MATCH an access path follows, by bit. hints may be null.
uint32_t hints_followed(const LeafChoice& leaf, const QueryGraph& g, const std::vector<Hint>* hints,
                        const graph::Catalog& catalog);

// Adds a notification for each hinted join that was not planned. Missing indexes are reported by semantic analysis.
void note_missed_joins(const std::vector<Hint>* hints, uint32_t followed, std::vector<Notification>* out);

}  // namespace graft::cypher
