#pragma once

#include <vector>

#include "graph/history/event.h"
#include "graph/value/id_set.h"

namespace graft::graph {

class EntitySet {
 public:
  void insert(EntityRef entity) { (entity.is_node() ? nodes_ : relationships_).insert(entity.id()); }
  bool contains(EntityRef entity) const { return (entity.is_node() ? nodes_ : relationships_).contains(entity.id()); }
  bool empty() const { return nodes_.empty() && relationships_.empty(); }

  // Appends all entities to *out, in no particular order.
  void append_to(std::vector<EntityRef>* out) const {
    nodes_.for_each([&](uint64_t id) { out->push_back(EntityRef::node(id)); });
    relationships_.for_each([&](uint64_t id) { out->push_back(EntityRef::relationship(id)); });
  }

 private:
  IdSet nodes_, relationships_;
};

}  // namespace graft::graph
