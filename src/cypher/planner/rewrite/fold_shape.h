#pragma once

// The analysis of the operators in a fold. Each part of its step, guard and step tests that does not read the
// accumulator must be a variable of an input, or the literal null.

#include "cypher/paths/fold.h"

namespace graft::cypher {

// Sets the fold's shape, and the roles of its inputs.
void find_shape(PathFold* fold);

// The order in which a better accumulator passes the test whenever a worse one does. Null passes no such test.
Preference preference_of_test(const PathFold& fold, const Expr* test);
Preference common_preference(Preference a, Preference b);

// Adds a test of the complete path. If it cannot come true again once it has failed, it also prunes.
void add_final_test(PathFold* fold, Expr* test);

}  // namespace graft::cypher
