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
  void expand_next();
  void skip_next() { ++expanded_; }
  void expand_level();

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
  std::vector<uint32_t> table_;  // indexes of visits by node, with linear probing
  int shift_ = 0;
  std::vector<uint64_t> nodes_, relationships_;
};

// Two searches that run towards each other, with automata that mirror each other.
struct Meeting {
  uint32_t forward, backward;  // visits
  uint64_t length;
};
// Expands both searches, the smaller frontier first, until they meet on a shortest walk of at most `max_length`.
std::optional<Meeting> meet(BreadthFirst* forward, BreadthFirst* backward, uint64_t max_length);

}  // namespace graft::cypher
