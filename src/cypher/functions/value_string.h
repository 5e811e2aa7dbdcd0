#pragma once

// Values and their types as text, in the words of Cypher 25.

#include <string>

#include "cypher/runtime/query_context.h"
#include "graph/value/value.h"

namespace graft::cypher {

// What toString() makes of any value: "[1, a]", "{k: null}", "(:A)-[:T]->()". Throws QueryError.
std::string value_string(QueryContext& context, const graph::Value& value);

// What valueType() answers: "LIST<STRING NOT NULL> NOT NULL". (functions_scalar.cc)
std::string value_type_text(QueryContext& context, const graph::Value& value);

}  // namespace graft::cypher
