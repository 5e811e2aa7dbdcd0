#pragma once

// Values as properties hold them.

#include <string_view>

#include "cypher/runtime/query_context.h"
#include "graph/read/view.h"
#include "graph/value/value.h"

namespace graft::cypher {

// The properties in a map, without null values. Throws kType for values that cannot be stored.
graph::PropertyList to_properties(QueryContext& context, const graph::Value& map);
// The value as a property holds it: a list of both integers and floats becomes floats. Throws kType for values that
// cannot be stored.
graph::Value stored_value(const graph::Value& value, std::string_view key);

}  // namespace graft::cypher
