#pragma once

// The breadth-first side of a path search. It finds the ends and the shortest walks to them, and tells a depth-first
// search that runs from an end back to the start how long its path will be at least.

#include <memory>
#include <optional>

#include "cypher/paths/breadth_first.h"

namespace graft::cypher {

class Distances {
 public:
  // `backward` must be the automaton of the same pattern as `forward`, read from its other end.
  Distances(PathAutomaton* forward, PathAutomaton* backward);

  // Starts a search whose end node is unknown. The caller then expands tree() as far as necessary.
  void start_at(graph::NodeId from);
  // Starts a search between two known nodes. Returns nullopt if no walk of at most max_length connects them.
  std::optional<Meeting> start_between(graph::NodeId from, graph::NodeId to, uint64_t max_length);
  BreadthFirst& tree() { return forward_; }
  // Sets *route to the walk through the meeting. Returns false if the walk violates the pattern's bounds or has a
  // forbidden repetition.
  bool trace(const Meeting& meeting, Route* route);

  // A lower bound of the length of a path that has reached `state` of the backward automaton after `depth`
  // relationships, or kUnbounded. It is the length of the shortest walk if that is at most `bound`.
  uint64_t estimate(const ProductState& state, uint64_t depth, uint64_t bound);
  // Expands a state of the backward automaton that a path has reached after `depth` relationships. May leave out the
  // neighbours that lie on no walk of at most max_length.
  void expand_back(const ProductState& state, uint64_t depth, uint64_t bound, uint64_t max_length,
                   std::vector<uint64_t>* nodes, std::vector<uint64_t>* relationships);
  // The length of the shortest walk from `state` to the start that avoids blocked relationships. Runs its own search.
  uint64_t remaining(const ProductState& state, const BreadthFirst::Blocked& blocked, uint64_t max_length);

 private:
  uint64_t estimate_by_tree(const ProductState& state, uint64_t depth, uint64_t bound);
  void widen_corridor(uint64_t bound);

  graph::NodeId from_ = graph::kNoId;
  BreadthFirst forward_, backward_;
  // With both ends known, the tree from the start is not grown to the far end, which could take the whole graph. The
  // corridor holds only the states on walks of at most horizon_.
  BreadthFirst corridor_;
  bool between_ = false;
  uint64_t shortest_ = 0;
  std::optional<uint64_t> horizon_;
  bool corridor_is_cut_ = false;  // walks exist that are longer than those in corridor_
  BreadthFirst rest_forward_, rest_backward_;
  Route tail_;
};

}  // namespace graft::cypher
