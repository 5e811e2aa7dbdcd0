#pragma once

// The order of a MATCH's steps. The connected parts of its pattern are found one after another, each in the order that
// costs least (JoinSearch). A pattern with a part that is too large for that is planned greedily.

#include <optional>
#include <vector>

#include "cypher/planner/join_order/join_search.h"
#include "cypher/planner/join_order/wanted_order.h"

namespace graft::cypher {

// Steps that find the matches in an order in which a LIMIT ends them early, such as that of an ORDER BY.
struct OrderedStart {
  std::vector<MatchStep> steps;
  std::optional<uint64_t> budget;  // see SeekFallback; none: it needs no fallback
};

// Made for one MATCH.
class JoinOrder {
 public:
  JoinOrder(const CardinalityEstimator& estimates, const graph::Catalog& catalog, Arena* arena,
            const PlannerOptions& options, const MatchGoal& goal)
      : options_(options),
        paths_(estimates, catalog, arena, options.uses(Optimisation::kIndexSeeks)),
        inputs_{catalog, estimates, paths_, goal, options.shake, options.uses(Optimisation::kHashJoins)} {}
  JoinOrder(const JoinOrder&) = delete;
  JoinOrder& operator=(const JoinOrder&) = delete;
  // start: the bindings before the MATCH, the row count, and the number of executions.
  MatchState choose(const QueryGraph& g, MatchState start);
  // None: `unordered`, which choose() has returned, and a sort cost less (ordered_start.cc).
  std::optional<OrderedStart> choose_ordered(const QueryGraph& g, MatchState start, const WantedOrder& wanted,
                                             const MatchState& unordered);
  // None: `for_all`, which choose() has returned, is also the better way to the first values (ordered_start.cc).
  std::optional<OrderedStart> choose_for_values(const QueryGraph& g, MatchState start, const WantedOrder& wanted,
                                                const MatchState& for_all);
  // The share of the leaf's rows that lead to the wanted ones, if matches are spread evenly. 0: it has another order.
  double share_read(const QueryGraph& g, const LeafChoice& leaf, const WantedOrder& wanted, double matches) const;

 private:
  static bool is_better_next(const MatchState& a, const MatchState& b, const MatchState& before);
  bool choose_exactly(const QueryGraph& g, MatchState* state);
  bool search_from_both_ends(const QueryGraph& g, const JoinPart& part, MatchState* state);
  void consider_apart(const QueryGraph& g, const MatchState& before, const JoinPart& part, MatchState* after);

  // ---- ordered_start.cc
  std::optional<OrderedStart> start_at_sort_key(const QueryGraph& g, const MatchState& start, const WantedOrder& wanted,
                                                const MatchState& unordered);
  double apply_steps(const QueryGraph& g, const std::vector<MatchStep>& steps, const SlotSet& slots, MatchState* state);

  // ---- greedy_order.cc
  MatchState choose_greedily(const QueryGraph& g, MatchState start);
  void greedy(const QueryGraph& g, MatchState* state);
  MatchState greedy_from(const QueryGraph& g, const LeafChoice& leaf, MatchState start);
  void as_written(const QueryGraph& g, MatchState* state);
  void apply_step(const QueryGraph& g, const MatchStep& step, MatchState* state);

  const PlannerOptions options_;
  AccessPaths paths_;
  const JoinInputs inputs_;
};

// Patterns with more than 60 relationships or 120 nodes are planned in the order in which they are written.
inline bool planned_as_written(const QueryGraph& g) { return g.edges.size() > 60 || g.nodes.size() > 120; }

}  // namespace graft::cypher
