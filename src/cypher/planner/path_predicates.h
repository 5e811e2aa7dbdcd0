#pragma once

// Predicates about a whole path, restated so that the path search can apply them while it walks.

#include <cstdint>
#include <optional>

#include "cypher/planner/join_order/query_graph.h"

namespace graft::cypher {

// all(), none() or NOT any(): true if and only if each element passes a test.
struct ElementTest {
  Slot variable;
  const Expr* list;
  Expr* predicate;
  bool negated;  // the predicate has to be false
};
std::optional<ElementTest> element_test_of(const Expr* e);

// If the list is the nodes that a variable-length edge passes through: the slot of that edge. Else kNoSlot.
Slot edge_of_inner_nodes(const Expr* list);

// An expression that is the length of a path, or of one of its lists, plus a constant.
struct Measure {
  Slot of;  // has PlanDraft::length_of()
  int64_t plus;
};
std::optional<Measure> measure_of(const Expr* e, const PlanDraft& draft);

// Splits tests of all nodes or relationships of a named path into one for each of its parts, and turns comparisons of a
// length with a number into the bounds of the quantifier.
void distribute_path_predicates(QueryGraph* g, PlanDraft* draft);

}  // namespace graft::cypher
