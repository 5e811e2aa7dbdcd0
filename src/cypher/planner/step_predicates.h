#pragma once

#include "cypher/planner/join_order/query_graph.h"

namespace graft::cypher {

// Turns the conditions on an edge's steps that no search can test into predicates of the graph, on the edge's lists:
// those that read a path or a list which is found later, and those of a list of relationships that is already bound.
// Sets GraphEdge::needs for the others. bound: the slots of the input row.
void lift_step_predicates(QueryGraph* g, const SlotSet& bound, PlanDraft* draft);

}  // namespace graft::cypher
