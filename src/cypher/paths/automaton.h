#pragma once

// A SearchPattern prepared for one execution: an automaton that reads a path. The searches walk the product of this
// automaton and the graph, whose states are pairs of a Place and a node.

#include <cstdint>
#include <span>
#include <vector>

#include "cypher/expression/evaluator.h"
#include "cypher/paths/route.h"
#include "cypher/search/neighbours.h"

namespace graft::cypher {

// The state that all parts of one search share.
struct SearchContext {
  Frame frame;                                  // the input row
  SubqueryFactory* subqueries = nullptr;        // runs the subqueries in conditions
  size_t slots = 0;                             // the number of slots in frame.locals
  std::vector<graph::RelationshipId> excluded;  // the sorted relationships that other parts of the MATCH have bound
  uint64_t work = 0;                            // the number of nodes and relationships visited
  bool signs_hold = false;                      // for this row, PathFold::signed_tests may prune (sign_check.h)
};

struct Place {
  uint32_t step = 0;    // the next step, counted over all segments
  uint32_t rounds = 0;  // the number of finished repetitions of the current segment
  uint32_t hops = 0;    // the number of relationships followed in the current step of a nested segment
};

struct ProductState {
  graph::NodeId node = graph::kNoId;
  Place place;
};

class PathAutomaton {
 public:
  struct Step {
    const PathStep* pattern;
    const PathSegment* segment;
    uint32_t segment_index;
    uint32_t first, count;  // the steps of its segment
    uint64_t min, max;      // rounds
    uint64_t counted_min;   // the lower bound that the breadth-first search uses instead of min
    TypeList types;
    bool has_types = false;
    Predicate condition;
  };

  PathAutomaton(SearchContext* search, const SearchPattern& pattern);
  // Looks the types up again, since the statement may have created them.
  void resolve();

  const SearchPattern& pattern() const { return pattern_; }
  SearchContext& search() const { return search_; }
  QueryContext& context() const { return search_.frame.context; }
  const Step& step(uint32_t index) const { return steps_[index]; }
  uint32_t step_count() const { return static_cast<uint32_t>(steps_.size()); }

  // ---- Places
  bool is_end(const Place& p) const { return p.step == steps_.size(); }
  bool between_rounds(const Place& p) const { return p.step == steps_[p.step].first && p.hops == 0; }
  bool has_moved_in_segment(const Place& p) const { return p.rounds > 0 || !between_rounds(p); }
  bool may_go_on(const Place& p) const { return !between_rounds(p) || p.rounds < steps_[p.step].max; }
  Place after_step(const Place& p) const {
    const Step& s = steps_[p.step];
    return p.step + 1 == s.first + s.count ? Place{s.first, p.rounds + 1, 0} : Place{p.step + 1, p.rounds, 0};
  }
  Place after_segment(const Place& p) const { return {steps_[p.step].first + steps_[p.step].count, 0, 0}; }
  // The step at which the mirrored automaton stands when it is at the same node of a path.
  uint32_t mirrored_step(const Place& p) const;

  // ---- Local conditions
  // Appends the relationships by which a path may go on (unless null), and the nodes behind them. may_take() is left to
  // the caller. Normally returns 0. If the node is a hub with more than max_degree such relationships, appends nothing
  // and returns their number.
  uint64_t expand(const ProductState& state, std::vector<uint64_t>* nodes, std::vector<uint64_t>* relationships,
                  uint64_t max_degree = kUnbounded);
  // Like expand(), but appends only the relationships that may_take() allows.
  void expand_allowed(const ProductState& state, std::vector<uint64_t>* nodes, std::vector<uint64_t>* relationships);
  // For a hub that expand() has refused: appends only the relationships that lead to the distinct nodes `targets`.
  void expand_into(const ProductState& state, std::span<const graph::NodeId> targets, std::vector<uint64_t>* nodes,
                   std::vector<uint64_t>* relationships);
  uint64_t degree(const ProductState& state) const;  // about the number of relationships that expand() appends
  bool may_take(const Step& step, graph::NodeId from, graph::RelationshipId relationship, graph::NodeId to) const {
    return takes_all(step) || test_step(step, from, relationship, to);
  }
  bool takes_all(const Step& step) const { return step.condition.empty() && search_.excluded.empty(); }
  bool may_pass_through(const ProductState& state) const;
  // Whether the node may be the junction at the end of the state's segment.
  bool may_end_segment(const ProductState& state) const;

  // ---- The other conditions
  bool round_holds(uint32_t segment, const Route& route) const;  // for the round that the route ends with
  bool path_holds(const Route& route) const;

 private:
  struct SegmentConditions {
    Predicate inner, round, late, junction;
  };
  bool test_step(const Step& step, graph::NodeId from, graph::RelationshipId relationship, graph::NodeId to) const;

  SearchContext& search_;
  const SearchPattern& pattern_;
  std::vector<Step> steps_;
  std::vector<SegmentConditions> segments_;
  Predicate path_condition_;
  std::vector<bool> read_at_end_;  // by slot; empty: no condition waits for the complete path
  Neighbours outgoing_, incoming_, both_;
};

}  // namespace graft::cypher
