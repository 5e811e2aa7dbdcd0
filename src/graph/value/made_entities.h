#pragma once

// The entities of one statement that its own graph does not hold. Virtual entities are made for display
// (apoc.create.vNode), and no store has them. Foreign entities have come out of a part that has read another graph.

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "graph/value/value.h"

namespace graft::graph {

class GraphView;

// The id of a foreign entity is the id in its own graph, with a tag for that graph in the upper bits. A statement
// therefore keeps nothing for each foreign entity, and reads the entity from its graph when needed.
inline constexpr uint32_t kGraphTagShift = 48;
inline constexpr uint64_t kMaxForeignGraphs = 0xff00;  // virtual entities and kNoId have higher tags
constexpr bool is_foreign(uint64_t id) { return (id >> kGraphTagShift) - 1 < kMaxForeignGraphs; }
constexpr uint64_t untagged(uint64_t id) { return is_foreign(id) ? id & ((uint64_t{1} << kGraphTagShift) - 1) : id; }
// The id of a node or relationship of any origin, for comparisons and for ResolvedEntity.
inline uint64_t entity_id(const Value& entity) {
  GRAFT_CHECK(entity.type() == ValueType::kNode || entity.type() == ValueType::kRelationship);
  return entity.word();
}
inline bool is_foreign(const Value& value) {
  return (value.type() == ValueType::kNode || value.type() == ValueType::kRelationship) && is_foreign(value.word());
}

struct ForeignGraph {
  std::shared_ptr<const GraphView> view;  // a version, as the user may see it
  std::string moment;                     // empty: the present
  uint64_t tag = 0;                       // already shifted
};

struct MadeEntity {
  uint64_t id = kNoId;
  Value properties;  // a map that contains no virtual entities
  Value labels;      // of a node: a list of strings
  Value type;        // a relationship's type, as a string
  NodeId start = kNoId, end = kNoId;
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

  // Returns the graph's tag, which is the same for each call with that name, or nullopt if there are too many graphs.
  std::optional<uint64_t> add_graph(const std::string& name, ForeignGraph graph) {
    if (const auto known = tags_.find(name); known != tags_.end()) return known->second;
    if (graphs_.size() == kMaxForeignGraphs) return std::nullopt;
    has_foreign_ids = true;
    graph.tag = (graphs_.size() + 1) << kGraphTagShift;
    return tags_[name] = graphs_.emplace_back(std::move(graph)).tag;
  }
  // Returns null unless the id is that of a foreign entity.
  const ForeignGraph* graph_of(uint64_t id) const {
    const uint64_t place = (id >> kGraphTagShift) - 1;
    return place < graphs_.size() ? &graphs_[place] : nullptr;
  }
  const std::deque<ForeignGraph>& graphs() const { return graphs_; }

  // The moment of the statement's own graph, if that is a past state and the result may hold other graphs too.
  std::string own_moment;
  // Whether some value of the statement may have a foreign id. That is also so if a path of a projected graph has such
  // an integer for a node, which then belongs to no graph.
  bool has_foreign_ids = false;

 private:
  const uint64_t first_;
  std::deque<ForeignGraph> graphs_;
  std::map<std::string, uint64_t> tags_;
  std::deque<MadeEntity> entities_;
};

}  // namespace graft::graph
