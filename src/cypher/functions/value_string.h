#pragma once

// Formats values and their types as Cypher 25 does.

#include <string>

#include "cypher/runtime/query_context.h"
#include "graph/value/value.h"

namespace graft::cypher {

// Implements toString() for any value, such as "[1, a]", "{k: null}" or "(:A)-[:T]->()". Throws QueryError.
std::string value_string(QueryContext& context, const graph::Value& value);

// Implements valueType(), with results such as "LIST<STRING NOT NULL> NOT NULL". Defined in functions_scalar.cc.
std::string value_type_text(QueryContext& context, const graph::Value& value);

}  // namespace graft::cypher
