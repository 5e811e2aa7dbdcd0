#pragma once

// TuGraph's functions.

#include <optional>
#include <string>

#include "cypher/functions/registry.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

const FunctionTable& tugraph_functions();  // the functions whose names Cypher does not have
// Variants of Cypher's functions that accept more kinds of arguments, and otherwise give the same answers.
const FunctionTable& wider_functions();
// Forms of Cypher's functions that answer differently in TuGraph's dialect.
const FunctionTable& dialect_functions();

// euid(): "start_end_type_0_id".
std::string relationship_uid(QueryContext& context, graph::RelationshipId id);
std::optional<graph::RelationshipId> parse_relationship_uid(std::string_view text);

// Converts each zoned datetime within the value to a local datetime in UTC, because TuGraph has no time zones.
graph::Value without_zones(const graph::Value& value);

}  // namespace graft::cypher
