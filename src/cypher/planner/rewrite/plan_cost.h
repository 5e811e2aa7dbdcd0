#pragma once

// The costs of alternative plans for one pattern. The unit is a step: visiting one neighbour in an adjacency list.

#include "cypher/planner/join_order/cardinality_estimator.h"
#include "cypher/planner/rewrite/multiway_pattern.h"

namespace graft::cypher {

// The chain of operators from `top` down to its input, and the handling of its rows above.
double cost_of_pattern(const PlanNode& top);
// Estimates the cost of running a chain of operators until its first row.
double cost_of_first_row(const PlanNode& top);

struct MultiwayCost {
  double steps = 0;  // comparable with cost_of_pattern()
  double rows = 0;
};
// Estimates a multiway join in the given order. `needed` has the slots that later operators read.
MultiwayCost cost_of_multiway(const MultiwayPattern& pattern, const MultiwayOrder& order, const SlotSet& needed,
                              const CardinalityEstimator& estimates);
// Estimates how many candidates for `node` pass their filters, for each node at the other end of the edge.
double growth_to(const MultiwayPattern& pattern, const PatternEdge& edge, Slot node,
                 const CardinalityEstimator& estimates);
// The labels by which a scan can find this node of the pattern: its own, or else one that the counts prove.
std::vector<std::string> scan_labels(const MultiwayPattern& pattern, Slot node, const CardinalityEstimator& estimates);

}  // namespace graft::cypher
