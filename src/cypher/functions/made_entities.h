#pragma once

// Virtual nodes and relationships with given labels and properties. As in Neo4j, clients see the properties, and so do
// apoc.any.property and apoc.any.properties; Cypher's own expressions find none.

#include "cypher/runtime/query_context.h"
#include "graph/value/made_entities.h"

namespace graft::cypher {

graph::MadeEntities& made_entities_of(QueryContext& context);  // created at the first call

// Both functions accept null for "no labels" or "no properties", and throw QueryError.
graph::Value make_virtual_node(QueryContext& context, const graph::Value& labels, const graph::Value& properties);
graph::Value make_virtual_relationship(QueryContext& context, const graph::Value& start, const graph::Value& type,
                                       const graph::Value& properties, const graph::Value& end);

// Returns the virtual entity with this id, or null if the statement has not created one.
inline const graph::MadeEntity* find_made(QueryContext& context, uint64_t id) {
  return context.made_entities() == nullptr ? nullptr : context.made_entities()->find(id);
}
const graph::MadeEntity* find_made(QueryContext& context, const graph::Value& value);

}  // namespace graft::cypher
