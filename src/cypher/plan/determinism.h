#pragma once

// Tells from the declarations of functions and operators whether two evaluations on one graph give the same result.

#include <cstdint>

#include "cypher/plan/plan.h"

namespace graft::cypher {

enum class Functions : uint8_t { kAll, kBuiltIn };

// among: the functions that count. With kBuiltIn, subqueries count only once they are planned.
bool is_deterministic(const Expr& e, Functions among = Functions::kAll);
// Looks only at this operator, not at its children.
bool has_deterministic_expressions(const PlanNode& node);
// The plan only reads, and all its expressions are deterministic.
bool is_deterministic(const PlanNode& plan);

}  // namespace graft::cypher
