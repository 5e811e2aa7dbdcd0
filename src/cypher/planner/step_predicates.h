#pragma once

#include "cypher/planner/join_order/query_graph.h"

namespace graft::cypher {

// Turns step conditions that no search can test into predicates of the query graph, over the edge's lists. This applies
// to conditions that read a path or list which is bound later, and to conditions on an already bound list of
// relationships. Sets GraphEdge::needs for the remaining conditions. bound: the slots of the input row.
void lift_step_predicates(QueryGraph* g, const SlotSet& bound, PlanDraft* draft);

}  // namespace graft::cypher
