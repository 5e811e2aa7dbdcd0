#pragma once

#include "cypher/runtime/query_context.h"

namespace graft::cypher {

using BinaryOperation = graph::Value (*)(const graph::Value&, const graph::Value&);

// Applies an operator of functions/operators.h as an expression does, under the statement's limits.
graph::Value operate(QueryContext& context, BinaryOperation operation, graph::Value a, const graph::Value& b);

}  // namespace graft::cypher
