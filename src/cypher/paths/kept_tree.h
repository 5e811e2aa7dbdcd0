#pragma once

// A breadth-first tree that serves a run of searches with one end in common, as in
// MATCH (u:User) WHERE (u)-[:IN*]->(admins). A search between two nodes is cheaper than the tree, but many of them are
// not, and how many will come is unknown. So the tree may take as much work as those searches have taken.

#include <cstdint>
#include <utility>

#include "cypher/paths/breadth_first.h"

namespace graft::cypher {

// For patterns whose conditions do not read the row. The tree also ignores the row's excluded relationships.
class KeptTree {
 public:
  KeptTree(PathAutomaton* automaton, const PathAutomaton* mirrored) : tree_(automaton), mirrored_(*mirrored) {}

  // The visit of a shortest walk from `root` to `end`. kNone if the tree has not come so far, or there is none.
  uint32_t find(graph::NodeId root, graph::NodeId end);
  bool is_complete() const { return started_ && tree_.exhausted(); }
  const BreadthFirst& tree() const { return tree_; }
  // Credits the tree with the work of a search from the last root that the tree could not answer.
  void earn(uint64_t work) { credit_ += work; }

 private:
  BreadthFirst tree_;
  const PathAutomaton& mirrored_;
  graph::NodeId root_ = graph::kNoId;
  uint64_t graph_generation_ = 0;
  bool started_ = false;
  uint64_t credit_ = 0;
};

}  // namespace graft::cypher
