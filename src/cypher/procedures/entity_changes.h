#pragma once

// Helpers shared by the procedures that write nodes and relationships. All throw QueryError.

#include <vector>

#include "cypher/procedures/registry.h"

namespace graft::cypher {

// The labels with these names, made where missing, each once.
std::vector<graph::LabelId> make_labels(const ProcedureCall& call, const graph::Value& names);
// The nodes in an argument: a node, an id, an element id, a list of them, or null for none.
std::vector<graph::NodeId> nodes_in(const ProcedureCall& call, const graph::Value& argument);
// As SET entity += map: null removes a property. entity: a node or relationship.
void set_properties(const ProcedureCall& call, const graph::Value& entity, const graph::Map& map);
void delete_relationship(const ProcedureCall& call, graph::RelationshipId id);
// Like SET n:A:B.
void set_labels(const ProcedureCall& call, graph::NodeId node, const std::vector<graph::LabelId>& labels);

}  // namespace graft::cypher
