#pragma once

// Finds the variables and calls in a part of the syntax tree, at any depth.

#include <set>

#include "cypher/parser/ast.h"

namespace graft::cypher {

using SlotSet = std::set<Slot>;

// Every slot that an expression, a path or a query mentions, including those that it declares. Since no two variables
// share a slot, intersecting them with the slots of a scope gives the outer variables.
void collect_slots(const Expr* e, SlotSet* out);
void collect_slots(const PathPattern* path, SlotSet* out);
void collect_slots(const Query* query, SlotSet* out);

// Whether the expression or clause calls a function like rand() anywhere, also in its patterns and subqueries.
bool has_volatile_call(const Expr* e);
bool has_volatile_call(const Clause* clause);
// The same for the functions that are known to be random, which leaves out those with unknown effects.
bool has_random_call(const Expr* e);
bool has_random_call(const PathPattern* path);

// The slots that `e` mentions and that are in `scope`.
SlotSet slots_of(const Expr* e, const SlotSet& scope);

}  // namespace graft::cypher
