#pragma once

#include <span>
#include <vector>

#include "graph/read/read_set.h"
#include "graph/read/view.h"
#include "graph/value/id_set.h"

namespace graft::graph {

// A depth-first search for a cycle, in short steps. It expands each node once, however many starts it gets. The graph
// must not change while the search exists.
class CycleSearch {
 public:
  // `reads` gets the adjacency of each expanded node, and may be null.
  CycleSearch(const GraphView& view, ReadSet* reads, std::vector<TypeId> types, Direction direction)
      : view_(view), reads_(reads), types_(std::move(types)), direction_(direction) {}
  CycleSearch(const CycleSearch&) = delete;  // the cursor points to the types

  void add_start(NodeId node);  // only before the first step, or when the search is over
  bool is_over() const { return stack_.empty(); }
  void step();
  uint64_t work() const { return work_; }  // the nodes and relationships that the steps have passed
  uint64_t heap_bytes() const { return stack_.capacity() * sizeof(uint64_t); }
  // Empty, or the nodes of a cycle in the direction of its relationships, with the first node again at the end.
  const std::vector<NodeId>& cycle() const { return cycle_; }

 private:
  static constexpr uint64_t kOnPath = uint64_t{1} << 63;
  void push_neighbours();
  void close_cycle(NodeId node);

  const GraphView& view_;
  ReadSet* const reads_;
  const std::vector<TypeId> types_;
  const Direction direction_;
  // The nodes of the current path have kOnPath. Above each lie its neighbours that have yet to be visited.
  std::vector<uint64_t> stack_;
  IdSet entered_, finished_;
  NeighbourCursor cursor_;
  bool has_more_neighbours_ = false;
  uint64_t work_ = 0;
  std::vector<NodeId> cycle_;
};

}  // namespace graft::graph
