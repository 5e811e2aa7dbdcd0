#pragma once

// Whether a second evaluation gives the same result on the same graph, by what functions and operators declare.

#include <cstdint>

#include "cypher/plan/plan.h"

namespace graft::cypher {

enum class Functions : uint8_t { kAll, kBuiltIn };

// Subqueries count once they are planned. among: the functions that count.
bool is_deterministic(const Expr& e, Functions among = Functions::kAll);
// The plan only reads, and all its expressions are deterministic.
bool is_deterministic(const PlanNode& plan);

}  // namespace graft::cypher
