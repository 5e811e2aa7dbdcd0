#pragma once

// Temporal values and durations to and from text in a pattern: see date_pattern.h and duration_pattern.h.

#include <string>
#include <string_view>

#include "cypher/functions/date_pattern.h"
#include "graph/value/value.h"

namespace graft::cypher {

DateFields date_fields_of(const graph::Value& temporal);  // the value must not be a duration

// Throws kArgument.
std::string format_temporal(const graph::Value& value, std::string_view pattern);
// Throws kArgument for a wrong pattern and, as Neo4j does, kSyntax for a text that does not match it.
graph::Value parse_temporal_in(graph::ValueType type, const graph::Value& text, const graph::Value& pattern);

}  // namespace graft::cypher
