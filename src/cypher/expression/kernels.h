#pragma once

// Operators of expressions as loops over the words of whole columns. Each kernel takes its operands in `left` and
// `right`, of which `right` may be longer, and puts the result into `left`. A kernel returns false and changes no value
// if it does not know the forms, or if some row would fail: the caller then falls back to boxed evaluation, which
// defines the results.

#include <cstdint>
#include <span>

#include "cypher/expression/column.h"
#include "cypher/functions/registry.h"
#include "cypher/parser/ast.h"

namespace graft::cypher {

bool compute_words(ExprKind kind, Column* left, Column* right);  // + - * / % ^ || and the predicates on strings
bool compare_words(ExprKind kind, Column* left, Column* right);  // = <> < <= > >=
bool negate_words(Column* column);
// Runs a function's kernel. `left` is the first argument, and `others` are the remaining arguments.
bool run_kernel(Kernel kernel, Column* left, std::span<const Column> others);

// Moves the rows for which a column of booleans is true to the front, and returns their number.
size_t keep_true_rows(const Column& booleans, std::span<uint32_t> rows);

}  // namespace graft::cypher
