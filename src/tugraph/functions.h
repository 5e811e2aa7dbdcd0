#pragma once

// TuGraph's functions.

#include <optional>
#include <string>

#include "cypher/functions/registry.h"
#include "cypher/parser/dialect.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

void add_tugraph_functions(FunctionTable& table);  // those whose names Cypher does not have

// What a statement's call of one of Cypher's functions means: TuGraph's form of it, which takes further arguments or,
// in its dialect, answers differently; or else the function itself.
const FunctionInfo* tugraph_overload(const FunctionInfo* function, size_t arguments, Dialect dialect);

// euid(): "start_end_type_0_id".
std::string relationship_uid(QueryContext& context, graph::RelationshipId id);
std::optional<graph::RelationshipId> parse_relationship_uid(std::string_view text);

// The value with each zoned datetime in it replaced by the local one in UTC. TuGraph has no other kind.
graph::Value without_zones(const graph::Value& value);

}  // namespace graft::cypher
