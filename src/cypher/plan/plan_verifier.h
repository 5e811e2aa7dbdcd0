#pragma once

#include "cypher/plan/plan.h"
#include "cypher/runtime/effects.h"

namespace graft::cypher {

// Checks the invariants of a finished plan on which the executor relies, also in the plans of subquery expressions:
// each operator's children, number and slots, and that the operators agree with the statement's effects.
void verify_plan(const Plan& plan, Effects effects);

}  // namespace graft::cypher
