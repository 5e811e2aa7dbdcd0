#pragma once

// Types as APOC names them.

#include <string>
#include <string_view>

#include "graph/value/value.h"

namespace graft::cypher {

std::string_view apoc_type_name(graph::ValueType type);  // INTEGER, DATE_TIME, LIST ...
// With the type of a list's elements: LIST OF STRING; LIST OF ANY if they differ.
std::string apoc_type_text(const graph::Value& value);

}  // namespace graft::cypher
