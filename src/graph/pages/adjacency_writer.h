#pragma once

#include "graph/pages/adjacency.h"

namespace graft::graph {

// Writes the lists of one direction.
class AdjacencyWriter {
 public:
  AdjacencyWriter(storage::Fork& fork, uint32_t generation, Direction direction);

  // False: the entry already existed (insert), or did not exist (erase).
  bool insert(NodeId node, TypeId type, NodeId neighbour, RelationshipId relationship, uint64_t* next_hub_leaf);
  bool erase(NodeId node, TypeId type, NodeId neighbour, RelationshipId relationship);

 private:
  struct Place {
    size_t section, end, group;
    bool found;
  };
  Place find_group(storage::PageView page, NodeId node, TypeId type) const;
  void splice(NodeId node, storage::PageView page, size_t at, size_t removed, std::string_view bytes);
  bool insert_inline(NodeId node, storage::PageView page, size_t at, NodeId neighbour, RelationshipId relationship);
  void insert_narrow(NodeId node, storage::PageView page, size_t at, uint32_t i, uint32_t neighbour,
                     uint32_t relationship);
  bool insert_spilled(NodeId node, TypeId type, NodeId neighbour, RelationshipId relationship, uint64_t* next_hub_leaf);
  bool erase_spilled(NodeId node, TypeId type, NodeId neighbour, RelationshipId relationship);
  void spill_large(NodeId node, TypeId type, uint64_t* next_hub_leaf);
  void spill(NodeId node, TypeId type, uint64_t* next_hub_leaf);
  void unspill(NodeId node, TypeId type);
  void add_to_count(NodeId node, TypeId type, int64_t change);

  storage::Fork& fork_;
  storage::TableId table_, leaves_;
  TreeWriter tree_;
  storage::TableId tree_table_;
};

}  // namespace graft::graph
