#pragma once

// Tells from the declarations of functions and operators whether two evaluations on one graph give the same result.

#include "cypher/plan/plan.h"

namespace graft::cypher {

bool is_deterministic(const Expr& e);
// Whether a function with FunctionEffects::random is called outside of subqueries and pattern comprehensions.
bool draws_random_value(const Expr& e);
// Looks only at this operator, not at its children.
bool has_deterministic_expressions(const PlanNode& node);
// The plan only reads, and all its expressions are deterministic.
bool is_deterministic(const PlanNode& plan);

// Whether a page may end without evaluating this for all rows. What is random or meant to fail has to see them all.
bool may_skip_rows(const Expr& e);
bool may_skip_rows(const PlanNode& plan);

}  // namespace graft::cypher
