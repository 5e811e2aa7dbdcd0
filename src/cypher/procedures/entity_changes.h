#pragma once

// Helpers shared by the procedures that write nodes and relationships. All throw QueryError.

#include <vector>

#include "cypher/procedures/registry.h"

namespace graft::cypher {

// The labels with these names, made where missing, each once.
std::vector<graph::LabelId> make_labels(const ProcedureCall& call, const graph::Value& names);
// The nodes in an argument: a node, an id, an element id, a list of them, or null for none.
std::vector<graph::NodeId> nodes_in(const ProcedureCall& call, const graph::Value& argument);
std::vector<graph::RelationshipId> relationships_in(const ProcedureCall& call, const graph::Value& argument);
// All relationships of a node, each once.
std::vector<graph::RelationshipId> relationships_at(const graph::GraphView& view, graph::NodeId node);
// As SET entity += map: null removes a property. entity: a node or relationship.
void set_properties(const ProcedureCall& call, const graph::Value& entity, const graph::Map& map);
void delete_relationship(const ProcedureCall& call, graph::RelationshipId id);

// A procedure must not lose what its user cannot see. These throw kForbidden, without naming what is hidden.
// Before an entity is deleted or copied: it is visible with all its properties, and so are a node's relationships.
void require_wholly_visible(const graph::GraphView& view, graph::EntityKind kind, uint64_t id);
// Before a property is read, replaced or removed: the entity has no hidden value under this key.
void require_visible_property(const graph::GraphView& view, graph::EntityKind kind, uint64_t id,
                              graph::PropertyKeyId key);
// Before everything is deleted: no rule hides anything.
void require_unrestricted(const graph::GraphView& view);

// Like SET n:A:B.
void set_labels(const ProcedureCall& call, graph::NodeId node, const std::vector<graph::LabelId>& labels);

}  // namespace graft::cypher
