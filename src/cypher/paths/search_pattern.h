#pragma once

// A path pattern as the path search reads it, from the node where the search starts:
//
//   junction 0, segment 0, junction 1, ... segment n - 1, junction n
//
// A junction is a node. A segment is a list of steps that is repeated; one repetition is a round. -[:T*2..5]-> is a
// segment of one step and two to five rounds, and a single relationship is one of exactly one round.
//
// Conditions read the pattern's own variables from Frame::locals, and all other variables from the row. A condition is
// local if it reads one step or one node only. The breadth-first search applies only local conditions; the depth-first
// search applies all.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cypher/parser/ast.h"
#include "cypher/paths/fold.h"

namespace graft::cypher {

inline constexpr uint64_t kUnbounded = ~uint64_t{0};

// The breadth-first search counts rounds up to a lower bound, but not beyond this: each count may hold the whole graph.
inline constexpr uint64_t kMaxCountedRounds = 16;

struct PathStep {
  graph::Direction direction = graph::Direction::kBoth;
  std::vector<Token> types;                  // empty: any
  std::vector<Slot> from, relationship, to;  // the variables that stand for each
  std::vector<Expr*> conditions;             // local
  // In a nested segment: how many relationships the step takes, and the variable for their list.
  Quantifier hops;
  Slot list = kNoSlot;
};

// A bound such as length(p) <= $n. The search requires rounds + others <= parameter, or < if the bound is strict.
struct RoundLimit {
  std::string parameter;
  int64_t others = 0;
  bool strict = false;
};

struct PathSegment {
  std::vector<PathStep> steps;
  Quantifier rounds;
  std::vector<RoundLimit> limits;
  bool single = false;    // one relationship, not a list of one
  bool nested = false;    // a step has a variable length of its own: ((a)-[*1..2]->(b))+
  bool reversed = false;  // searched against the written direction; result lists keep the written order
  // Local conditions on the nodes that a path passes through, which excludes the two junctions.
  std::vector<Slot> inner_node;
  std::vector<Expr*> inner_conditions;
  Slot round_path = kNoSlot;
  std::vector<Expr*> round_conditions;  // conditions that read only the variables of one round
  std::vector<Expr*> late_conditions;   // conditions on each round that also read other parts of the pattern
  // The slots that receive the results.
  Slot relationships = kNoSlot, length = kNoSlot;
  std::vector<std::pair<Slot, Slot>> groups;  // variable of a round -> list over the rounds

  bool has_fixed_length() const { return !nested && rounds.max == rounds.min; }
};

struct PathJunction {
  Slot node = kNoSlot;            // kNoSlot: an end that the row gives
  std::vector<Expr*> conditions;  // local
};

// An allReduce() over a list that grows with the path: once it fails, it fails for every continuation. The depth-first
// search only prunes by the reduction; the predicate itself still has to be applied to complete paths.
struct PathReduction {
  enum Over : uint8_t { kRelationships, kNodes /* behind each relationship */, kRounds };
  Over over = kRelationships;
  size_t first_segment = 0, last_segment = 0;
  Slot of_round = kNoSlot;       // kRounds: the variable whose values are the elements
  std::vector<Expr*> condition;  // holds exactly one call, whose list argument is not evaluated
};

struct SearchPattern {
  std::vector<PathSegment> segments;
  std::vector<PathJunction> junctions;
  Slot path = kNoSlot;  // for path_conditions
  bool reversed = false;
  std::vector<Expr*> path_conditions;  // read anything of a complete path
  std::vector<PathReduction> reductions;
  // These only prune the depth-first search, and repeat conditions that are applied elsewhere. mirrored() drops them.
  std::vector<PathFold> folds;
  bool reads_row = false;  // in a condition
  bool trail = true;       // no relationship appears twice
  bool acyclic = false;    // no node appears twice

  // In relationships; kUnbounded if there is no bound, or it is too large to count.
  uint64_t min_length() const;
  uint64_t max_length() const;
  bool is_nested() const;
  // Whether the search meets the elements in the order of their list.
  bool prunes_by(const PathReduction& reduction) const { return !segments[reduction.first_segment].reversed; }
  bool has_local_conditions_only() const;
  std::vector<Slot> variables() const;
  std::vector<Expr*> conditions() const;
};

// Pattern: SearchPattern, const or not.
template <class Pattern, class F>
void each_condition_list(Pattern& pattern, F&& each) {
  for (auto& segment : pattern.segments) {
    for (auto& step : segment.steps) each(step.conditions);
    each(segment.inner_conditions);
    each(segment.round_conditions);
    each(segment.late_conditions);
  }
  for (auto& junction : pattern.junctions) each(junction.conditions);
  each(pattern.path_conditions);
  for (auto& reduction : pattern.reductions) each(reduction.condition);
}

// Returns a segment that matches the same paths, but starts at their other end.
PathSegment mirrored(PathSegment segment);
SearchPattern mirrored(SearchPattern pattern);

}  // namespace graft::cypher
