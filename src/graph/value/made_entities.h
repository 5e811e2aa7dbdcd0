#pragma once

// The virtual nodes and relationships that one statement has made for display (apoc.create.vNode). No store holds them.

#include <deque>
#include <string>

#include "graph/value/value.h"

namespace graft::graph {

struct MadeEntity {
  uint64_t id = kNoId;
  Value properties;  // a map that contains no virtual entities
  Value labels;      // of a node: a list of strings
  Value type;        // a relationship's type, as a string
  NodeId start = kNoId, end = kNoId;
  std::string element_id() const { return std::to_string(static_cast<int64_t>(id)); }
};

class MadeEntities {
 public:
  // Ids count down from a random number between -2^52 and -2^53: clients that draw the results of several statements
  // together must not confuse them, and JavaScript must hold them exactly.
  explicit MadeEntities(uint64_t random) : first_(~((uint64_t{1} << 52) + (random >> 13))) {}

  uint64_t add(MadeEntity entity) {
    entity.id = first_ - entities_.size();
    return entities_.emplace_back(std::move(entity)).id;
  }
  // Returns null if no virtual entity has this id.
  const MadeEntity* find(uint64_t id) const {
    return first_ - id < entities_.size() ? &entities_[first_ - id] : nullptr;
  }

 private:
  const uint64_t first_;
  std::deque<MadeEntity> entities_;
};

}  // namespace graft::graph
