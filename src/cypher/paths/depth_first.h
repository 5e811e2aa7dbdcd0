#pragma once

// Lists the paths that match a pattern, with all of its conditions. The present path is a stack, so paths share their
// prefixes, and a step costs the same at any depth.
//
// The search can list paths by length, as A* does. A move whose estimate exceeds the current bound is deferred; when no
// other move is left, the least deferred estimate becomes the bound. Estimates ignore which relationships the path has
// used. A region whose only exits are used relationships is thus a dead end, whose paths would all be listed in vain.
// Once the work without a result equals the cost of testing for dead ends, the search looks for the first move that
// entered one.

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <queue>
#include <vector>

#include "cypher/paths/accumulators.h"
#include "cypher/paths/distances.h"
#include "cypher/paths/fold_steps.h"

namespace graft::cypher {

// kPaused lets the caller pass on the rows collected so far, since the next result may be far away.
enum class SearchProgress : uint8_t { kFound, kPaused, kDone };

class DepthFirst {
 public:
  struct Task {
    graph::NodeId origin = graph::kNoId;
    graph::NodeId goal = graph::kNoId;  // kNoId: any
    Distances* distances = nullptr;     // to the goal; may be null
    uint64_t bound = kUnbounded;        // paths up to this length come in any order, then longer paths, shortest first
    uint64_t max_length = kUnbounded;
  };

  explicit DepthFirst(PathAutomaton* automaton)
      : automaton_(*automaton), memory_(automaton->context()), accumulators_(*automaton), folds_(*automaton) {}
  void start(const Task& task);
  // Pauses at the latest when SearchContext::work has reached `until`.
  SearchProgress next(uint64_t until = kUnbounded);
  const Route& route() const { return route_; }  // after kFound
  // Makes the search skip all paths that are longer than the current path.
  void stop_at_this_length() { task_.max_length = route_.relationships.size(); }
  // After kFound: stores the route, sharing prefixes with other stored routes, and returns a handle for trace().
  uint32_t keep_route() { return link_levels(levels_.size() - 1); }
  void trace(uint32_t kept, Route* route) const;  // rebuilds a stored route; does not support nested patterns
  size_t held_bytes() const;

 private:
  static constexpr uint32_t kNoLink = ~uint32_t{0};
  struct Move {
    enum Kind : uint8_t { kOrigin, kHop, kEndStep, kEndSegment };
    ProductState state;  // after the move
    graph::RelationshipId relationship = graph::kNoId;
    Kind kind = kOrigin;
  };
  struct Level {
    enum Stage : uint8_t { kEndSegment, kEndStep, kExpand, kHops, kSpent };  // the moves to try next
    Move move;
    size_t begin, next;  // in nodes_ and relationships_
    uint32_t depth, link;
    Stage stage;
  };
  // A stored move: a deferred move, a move on the way to a deferred move, or a move of a kept route.
  struct Link {
    Move move;
    uint32_t parent, level;
    bool dead;
  };
  struct Deferred {
    uint64_t estimate;
    uint32_t link;
    // The least estimate is on top. Ties go to the newest move, which shares the longest prefix with the stack.
    bool operator<(const Deferred& other) const {
      return estimate != other.estimate ? estimate > other.estimate : link < other.link;
    }
  };

  bool next_move(Level* level, Move* move);
  bool next_hop(Level* level, Move* move);
  bool take(const Move& move, uint32_t link);
  bool ends_round(const Move& move) const;
  bool push(const Move& move, uint32_t link, Level::Stage stage);
  void pop();
  uint32_t position_of(graph::RelationshipId relationship) const;
  uint32_t position_of_node(graph::NodeId node) const;

  void defer(const Move& move, uint64_t estimate);
  uint32_t link_levels(size_t count);
  uint32_t add_link(const Move& move, uint32_t parent, size_t level);
  bool restore_prefix(uint32_t link);
  uint64_t length_without_reuse(size_t level);
  void leave_dead_end();

  PathAutomaton& automaton_;
  MemoryAccount memory_;
  Accumulators accumulators_;
  FoldStack folds_;
  Task task_;
  Route route_;
  std::vector<Level> levels_;
  size_t spent_ = 0;                             // bottom levels that were restored only to reach a deferred move
  std::vector<uint64_t> nodes_, relationships_;  // the neighbours of all levels
  // The position of each relationship in the route, except for the first few relationships.
  absl::flat_hash_map<graph::RelationshipId, uint32_t> positions_;
  absl::flat_hash_map<graph::NodeId, uint32_t> route_nodes_;  // the same for nodes, if the pattern is acyclic
  std::vector<Link> links_;
  std::priority_queue<Deferred> deferred_;
  std::vector<uint32_t> prefix_;
  size_t charged_ = 0;
  uint64_t last_progress_ = 0, patience_ = 32;  // in SearchContext::work
};

}  // namespace graft::cypher
