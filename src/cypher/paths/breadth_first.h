#pragma once

// Breadth-first search over the product of graph and pattern, which visits each state once.
//
// The search solves a relaxed problem: a relationship may appear twice, and only local conditions apply. It therefore
// finds the end of every matching path, and its distances are lower bounds. Most walks in its tree are real matches,
// marked by Visit::exact. For the remaining walks the depth-first search decides, guided by the distances. Nested
// patterns are not supported.

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "cypher/paths/automaton.h"

namespace graft::cypher {

class BreadthFirst {
 public:
  struct Visit {
    graph::NodeId node;
    graph::RelationshipId relationship;  // from the parent; kNoId: the same node, in the next segment
    uint32_t parent;
    uint32_t depth;
    uint32_t rounds;
    uint32_t step : 31;
    uint32_t exact : 1;  // the walk to this visit meets the lower bounds and has no forbidden repetition

    ProductState state() const { return {node, {step, rounds, 0}}; }
  };
  using Blocked = std::function<bool(graph::RelationshipId, graph::NodeId behind)>;
  static constexpr uint32_t kNone = ~uint32_t{0};

  explicit BreadthFirst(PathAutomaton* automaton) : automaton_(*automaton), memory_(automaton->context()) {}
  // blocked: relationships to leave out, or null. The function must live as long as this search.
  void start(const ProductState& origin, const Blocked* blocked = nullptr);

  // Visits are numbered in the order of their depth.
  uint32_t size() const { return static_cast<uint32_t>(visits_.size()); }
  const Visit& operator[](uint32_t index) const { return visits_[index]; }
  PathAutomaton& automaton() const { return automaton_; }

  bool exhausted() const { return expanded_ == visits_.size(); }
  uint32_t frontier() const { return size() - expanded_; }
  // Unless exhausted: the next visit to expand. All states up to its depth are known.
  const Visit& next() const { return visits_[expanded_]; }
  // Normally returns 0. If the next visit is a hub of more than max_degree, leaves it unexpanded and returns its
  // degree.
  uint64_t expand_next(uint64_t max_degree = kUnbounded);
  // Like expand_next(), but may leave out the neighbours that `other` has not visited in its first `levels`.
  // Returns true if it has done so.
  bool expand_next_towards(const BreadthFirst& other, uint64_t levels);
  void skip_next() {
    ++expanded_;
    next_degree_ = 0;
  }
  void expand_level();
  uint64_t level_cost(uint64_t enough) const;  // the work of expand_level(); the count ends at `enough`
  // Calls automaton->expand(). At a hub, appends only the nodes that this search has visited in its first `levels`,
  // and returns true.
  bool expand_into_visited(PathAutomaton* automaton, const ProductState& state, uint64_t levels,
                           std::vector<uint64_t>* nodes, std::vector<uint64_t>* relationships) const;

  // Whether this is the first visit that has read the whole pattern at its node. Does not test the last junction.
  bool is_first_end(uint32_t index) const;
  // The nearest visit that completes a walk of the mirrored automaton, which has reached `state`. Or kNone.
  uint32_t nearest_match(const PathAutomaton& mirrored, const ProductState& state) const;
  bool has_visited(graph::NodeId node) const {
    for (size_t at = home(node); table_[at] != kNone; at = (at + 1) & (table_.size() - 1)) {
      if (visits_[table_[at]].node == node) return true;
    }
    return false;
  }
  // A lower bound on the depth of any visit that nearest_match() may find later; kUnbounded if nothing is left to find.
  uint64_t unknown_distance() const { return exhausted() ? kUnbounded : uint64_t{next().depth} + 1; }
  bool walk_includes(uint32_t index, graph::RelationshipId relationship) const;
  // The walk to a visit, whose last segment is still open.
  void trace(uint32_t index, Route* route) const;

 private:
  size_t home(graph::NodeId node) const { return (node * 0x9E3779B97F4A7C15u) >> shift_; }
  template <class F>
  void each_visit(graph::NodeId node, F&& each) const;
  void add_neighbours_of_next();
  void add(Visit visit);
  bool insert(Visit* visit);
  bool reaches_as_much(const Visit& known, const Visit& visit) const;
  bool may_leave_segment(const Visit& visit) const;
  bool includes_from_depth(uint32_t index, graph::RelationshipId relationship, uint32_t depth) const;
  bool passes_from_depth(uint32_t index, graph::NodeId node, uint32_t depth) const;
  void resize(size_t slots);
  void prefetch();

  PathAutomaton& automaton_;
  MemoryAccount memory_;
  const Blocked* blocked_ = nullptr;
  std::vector<Visit> visits_;
  uint32_t expanded_ = 0, prefetched_ = 0;
  uint64_t next_degree_ = 0;     // of next(), if that is known to be a hub
  std::vector<uint32_t> table_;  // indexes of visits by node, with linear probing
  int shift_ = 0;
  std::vector<uint64_t> nodes_, relationships_;
};

// Two searches that run towards each other, with automata that mirror each other. The side with the smaller frontier
// grows by a level. A hub in that level waits for as long as the other side's levels together cost less than the hub.
class BidirectionalSearch {
 public:
  BidirectionalSearch(BreadthFirst* forward, BreadthFirst* backward) : forward_(forward), backward_(backward) {}
  // The searches have met on every walk that is shorter than this. kUnbounded if a side is exhausted.
  uint64_t unknown_length() const;
  // Expands one visit, and returns its side. No side may be exhausted.
  const BreadthFirst& expand_next();

 private:
  void turn_to(BreadthFirst* side) {
    side_ = side;
    depth_ = side->next().depth;
  }

  BreadthFirst *const forward_, *const backward_;
  BreadthFirst* side_ = nullptr;  // grows until it has finished the level depth_
  uint32_t depth_ = 0;
  BreadthFirst* waiting_ = nullptr;  // stands at a hub
  uint64_t credit_ = 0;              // the work that the other side may still do instead
};

struct Meeting {
  uint32_t forward, backward;  // visits
  uint64_t length;
};
// Expands both searches until they meet on a shortest walk of at most `max_length`.
std::optional<Meeting> meet(BreadthFirst* forward, BreadthFirst* backward, uint64_t max_length);

}  // namespace graft::cypher
