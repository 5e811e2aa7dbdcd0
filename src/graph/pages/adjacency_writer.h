#pragma once

// Changes the lists of one direction (adjacency.h) by a sorted batch: each affected page is written once.

#include <span>
#include <string>
#include <tuple>

#include "graph/pages/adjacency.h"
#include "graph/pages/adjacency_entries.h"

namespace graft::graph {

struct AdjacencyChange {
  NodeId node = 0, neighbour = 0;
  RelationshipId relationship = 0;
  TypeId type = 0;
  int32_t sign = 0;  // 1 adds the entry, -1 erases it

  auto entry() const { return std::tie(node, type, neighbour, relationship); }
};

class AdjacencyWriter {
 public:
  // *meta numbers the hubs' leaves.
  AdjacencyWriter(storage::Fork& fork, Meta* meta, Direction direction, bool may_pack);

  // The entries must be ascending and distinct. Also updates the nodes' degrees.
  void apply(std::span<const AdjacencyChange> changes);

 private:
  using Changes = std::span<const AdjacencyChange>;

  void prefetch(Changes changes) const;
  void list_consecutive(storage::PageNo no);
  void change_page(Changes changes);
  void begin_page(storage::PageNo no);
  const AdjacencyGroup* begin_group(NodeId node, TypeId type);
  void end_page();
  void merge(const EntryArrays& old, Changes changes);
  void change_group(const AdjacencyGroup* group, Changes changes);
  void append_group(TypeId type);
  void append_spilled(TypeId type, uint64_t count);
  void spill(NodeId node, TypeId type);
  bool spill_largest(storage::PageNo no);
  int64_t change_leaves(Changes changes);
  void write_leaves(NodeId node, TypeId type, storage::PageNo first, bool appends);
  void put_leaf(storage::PageNo no, uint32_t from, uint32_t to);
  void join_small_leaf(const std::string& key);
  bool join_next_leaf(const std::string& key);
  void take_leaves(NodeId node, TypeId type);
  void change_degrees(Changes changes);

  storage::Fork& fork_;
  Meta& meta_;
  const bool may_pack_;
  storage::TableId table_, leaves_, tree_, degrees_;
  EntryBuffer entries_;  // of the group or leaf that is being changed

  // The page being changed. image_ holds the new contents for the part of old_ before the offset copied_.
  storage::PageNo no_ = 0;
  storage::PageView old_;
  std::string image_;
  size_t copied_ = 0;
  uint32_t next_slot_ = 0;  // the first slot whose offset in image_ is not set yet
};

}  // namespace graft::graph
