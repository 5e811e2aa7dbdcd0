#pragma once

// Finds the relationships of a hub that may pass a filter, without walking all relationships of the hub. The lookup
// uses the key of the relationship, or the key of the node at its other end.

#include <memory>
#include <span>
#include <vector>

#include "cypher/executor/seek/entity_finder.h"
#include "cypher/plan/plan.h"

namespace graft::cypher {

class KeyedNeighbours {
 public:
  // Null if the expansion has no lookup.
  static std::unique_ptr<KeyedNeighbours> make(QueryContext& context, SubqueryFactory* subqueries,
                                               const PlanExpand& expand);
  KeyedNeighbours(QueryContext& context, SubqueryFactory* subqueries, const PlanExpand& expand);

  // These two work as in Neighbours, but open() returns false if scanning the node's relationships is cheaper.
  bool open(const Frame& frame, graph::NodeId from, std::span<const graph::TypeId> types);
  uint32_t take(uint32_t most, uint64_t* nodes, uint64_t* relationships);
  // After open() has returned false, removes the scanned neighbours that precede the key's first entry in its index,
  // such as the finished jobs before the first open one. Returns how many remain.
  uint32_t drop_earlier(uint32_t count, uint64_t* nodes, uint64_t* relationships) const;

  // Like GraphView::relationships_between. Looks up by key if the last pair of nodes that was read in full had many
  // parallel relationships.
  void between(const Frame& frame, graph::NodeId from, graph::NodeId to, std::span<const graph::TypeId> types,
               std::vector<graph::RelationshipId>* out);

 private:
  void add_by_nodes(std::span<const uint64_t> candidates, graph::NodeId from, std::span<const graph::TypeId> types);
  void add_by_relationships(std::span<const uint64_t> candidates, graph::NodeId from,
                            std::span<const graph::TypeId> types);
  void add_by_type(graph::TypeId type, graph::NodeId from);
  void clear();

  QueryContext& context_;
  const graph::Direction direction_;
  const uint64_t few_;
  std::unique_ptr<EntityFinder> node_finder_, relationship_finder_;  // one may be null
  std::vector<uint64_t> nodes_, relationships_;
  size_t given_ = 0;
  uint64_t least_node_ = 0, least_relationship_ = 0;
  uint64_t last_parallel_ = 0;  // relationships between two nodes
};

}  // namespace graft::cypher
