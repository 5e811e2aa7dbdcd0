#pragma once

// Predicates about a whole path, restated so that the path search can apply them while it walks.

#include <cstdint>
#include <optional>
#include <span>

#include "cypher/plan/element_predicate.h"
#include "cypher/planner/join_order/query_graph.h"

namespace graft::cypher {

// If the list is the nodes that a variable-length edge passes through: the slot of that edge. Else kNoSlot.
Slot edge_of_inner_nodes(const Expr* list);

// An expression that is the length of a path, or of one of its lists, plus a constant.
struct Measure {
  Slot of;  // has PlanDraft::length_of()
  int64_t plus;
};
std::optional<Measure> measure_of(const Expr* e, const PlanDraft& draft);

// An allReduce() whose list comes from the pattern: that of one edge, or the nodes or relationships of a named path.
struct ReducedList {
  PathReduction::Over over;
  std::span<const GraphEdge> edges;
  Slot of_round = kNoSlot;
};
std::optional<ReducedList> reduced_list_of(const Expr* e, const QueryGraph& g);
// The edges of the path, if the expression is the test that ACYCLIC stands for. Else none.
std::span<const GraphEdge> acyclic_edges_of(const Expr* e, const QueryGraph& g);

// Splits tests of all nodes or relationships of a named path into one for each of its parts, and turns comparisons of a
// length with a number into the bounds of the quantifier.
void distribute_path_predicates(QueryGraph* g, PlanDraft* draft);

}  // namespace graft::cypher
