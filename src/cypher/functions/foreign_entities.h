#pragma once

// Nodes and relationships that have come out of a part with another graph (graph/value/made_entities.h). Expressions
// can read them, but patterns, updates and libraries cannot use them. Everything here throws QueryError.

#include <span>
#include <string_view>

#include "cypher/runtime/query_context.h"
#include "graph/value/made_entities.h"

namespace graft::cypher {

[[noreturn]] void refuse_foreign_entity();
inline void require_own(uint64_t id) {
  if (graph::is_foreign(id)) refuse_foreign_entity();
}
void refuse_foreign_arguments(QueryContext& context, std::span<const graph::Value> arguments, std::string_view routine);

// Fails if the pages of a foreign graph may have read as absent.
Status check_foreign_pins(QueryContext& context);

// Whether the value holds a node or relationship, at any depth. With `test`, only the ids that pass it count.
bool holds_entity(const graph::Value& value, bool (*test)(uint64_t id) = nullptr);

}  // namespace graft::cypher
