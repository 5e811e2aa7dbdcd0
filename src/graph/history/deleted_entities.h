#pragma once

#include <map>
#include <vector>

#include "graph/history/event.h"

namespace graft::graph {

// The last known state of an entity that a trigger gets as a parameter, and that no longer exists.
struct DeletedEntity {
  std::vector<LabelId> labels;
  PropertyList properties;  // sorted by key
  RelationshipRecord relationship;
};

struct DeletedEntities {
  std::map<EntityRef, DeletedEntity> by_id;
};

}  // namespace graft::graph
