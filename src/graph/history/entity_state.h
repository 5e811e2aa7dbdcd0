#pragma once

#include <vector>

#include "graph/history/event.h"

namespace graft::graph {

// All that a node or relationship has in one state of its database.
struct EntityState {
  bool exists = false;
  std::vector<LabelId> labels;
  PropertyList properties;  // in any order; a null stands for an absent property
  RelationshipRecord relationship;

  static EntityState read(const GraphView& view, EntityRef entity);
  // Turns the state after an event of the entity into the state before that event.
  void rewind(const Event& event);
};

// Returns {labels, properties} for a node, {type, start, end, properties} for a relationship, and null for an absent
// entity. Labels and properties are sorted by name, so equal states give identical values in any catalog.
Value state_value(const Catalog& catalog, DatabaseNo database, EntityKind kind, const EntityState& state);

// An entity in two states that differ. Both are in the form of state_value().
struct EntityDifference {
  EntityRef entity;
  Value before, after;
};

}  // namespace graft::graph
