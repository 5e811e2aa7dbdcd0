#pragma once

// Values as properties hold them.

#include <string_view>

#include "cypher/runtime/query_context.h"
#include "graph/read/view.h"
#include "graph/value/value.h"

namespace graft::cypher {

// The properties in a map, without null values.
graph::PropertyList to_properties(QueryContext& context, const graph::Value& map);
// The value as a property holds it: a list of both integers and floats becomes floats, as in Neo4j. The write refuses
// values that cannot be stored.
graph::Value stored_value(const graph::Value& value);
// Call once a merge has stored the value by which it had searched, so that a refusal of the write comes first.
void check_mergeable_value(std::string_view key, const graph::Value& value);

}  // namespace graft::cypher
