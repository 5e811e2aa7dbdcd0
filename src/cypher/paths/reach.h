#pragma once

// The nodes that one repeated step reaches, and their distances. Unlike BreadthFirst it keeps no paths: only a set of
// the visited nodes and two levels, each of which becomes a bitmap once it is dense.

#include <absl/container/flat_hash_set.h>

#include <array>
#include <cstdint>
#include <vector>

#include "cypher/paths/depth_first.h"
#include "graph/read/dense_ids.h"

namespace graft::cypher {

class Reach {
 public:
  struct End {
    graph::NodeId node = graph::kNoId;
    uint32_t depth = 0;
  };

  explicit Reach(PathAutomaton* automaton) : automaton_(*automaton), memory_(automaton->context()) {}
  // Whether the pattern is a single repeated step with a lower bound of at most 1.
  bool covers_pattern() const { return automaton_.step_count() == 1 && automaton_.step(0).min <= 1; }

  void start(graph::NodeId origin);
  // Gives each node once, the nearest first, without testing the last junction. The walk to a node repeats no node,
  // unless it returns to the origin; such a walk may also repeat a relationship. Pauses after each node that it
  // expands.
  SearchProgress next(End* end);

 private:
  // The nodes of one depth. The first nodes are listed in the order found. Further nodes go into the bitmap and are
  // read in id order, which is also the order of their lists and properties in the pages.
  struct Level {
    std::vector<graph::NodeId> listed;
    std::vector<uint64_t> bits;
    // *position begins as 0. The bits may be read only once nothing more is added.
    bool read(uint64_t* position, bool with_bits, const graph::DenseIds& ids, graph::NodeId* node) const;
  };

  bool visit(graph::NodeId node);  // returns false if the node was visited before
  bool visit_hashed(graph::NodeId node);
  void add_to_next(graph::NodeId node);
  void allocate(std::vector<uint64_t>* bits);
  void begin_level();
  bool look_ahead();
  void expand(graph::NodeId from);

  PathAutomaton& automaton_;
  MemoryAccount memory_;
  graph::DenseIds ids_;    // the nodes' positions in the bitmaps
  uint64_t id_limit_ = 0;  // of the view from which ids_ was made
  uint64_t words_ = 0;     // the size of each bitmap; nodes that the transaction created may lie beyond
  std::vector<uint64_t> visited_bits_;
  absl::flat_hash_set<graph::NodeId> visited_;  // visited nodes that visited_bits_ does not cover
  Level frontier_, next_;
  uint32_t depth_ = 0;             // the distance of the nodes in next_ from the start
  uint64_t read_ = 0, given_ = 0;  // positions in frontier_ and next_
  bool next_is_complete_ = false;
  std::array<graph::NodeId, 16> ahead_{};  // the frontier's next nodes, whose adjacency lists are being prefetched
  size_t ahead_at_ = 0, ahead_size_ = 0;
  std::vector<uint64_t> nodes_, relationships_;
};

}  // namespace graft::cypher
