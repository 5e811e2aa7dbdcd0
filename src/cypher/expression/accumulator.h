#pragma once

// How the step of a reduce() uses its accumulator, so that `acc + x` can append in place instead of copying it.

#include <set>

#include "cypher/parser/ast.h"

namespace graft::cypher {

// The last reads of the variable, or of an entry of it (`acc.list`), in a step: they may move the value out. Only reads
// that run at most once per step. Also the sums that have to evaluate their right operand first, so that the left one
// is the last read: `acc + acc[-1]`.
std::set<const Expr*> last_reads(const Expr& step, Slot accumulator);

// Whether the step returns only null, the accumulator itself, or the accumulator with something appended.
bool only_appends(const Expr& step, Slot accumulator);

// Whether the expression may read the variable. True for all subqueries, patterns and label tests.
bool may_read(const Expr& expression, Slot variable);

}  // namespace graft::cypher
