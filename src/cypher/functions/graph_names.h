#pragma once

// graph.names() and its relatives.

#include <string_view>

#include "cypher/runtime/query_context.h"

namespace graft::cypher {

// The sorted names of the constituents of `composite` that the user may access. If `composite` is empty, the names of
// all standard databases that the user may access.
graph::Value accessible_graphs(QueryContext& context, std::string_view composite);

}  // namespace graft::cypher
