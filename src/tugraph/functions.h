#pragma once

// TuGraph's functions.

#include <optional>
#include <string>

#include "cypher/functions/registry.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

const FunctionTable& tugraph_functions();  // those whose names Cypher does not have
// Forms of Cypher's functions that take more, and give the same answers.
const FunctionTable& wider_functions();
// Forms of Cypher's functions that answer differently in TuGraph's dialect.
const FunctionTable& dialect_functions();

// euid(): "start_end_type_0_id".
std::string relationship_uid(QueryContext& context, graph::RelationshipId id);
std::optional<graph::RelationshipId> parse_relationship_uid(std::string_view text);

// The value with each zoned datetime in it replaced by the local one in UTC. TuGraph has no other kind.
graph::Value without_zones(const graph::Value& value);

}  // namespace graft::cypher
