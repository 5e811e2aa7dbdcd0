#pragma once

// The order of a MATCH's steps. The connected parts of its pattern are found one after another, each in the order that
// costs least (JoinSearch). A pattern with a part that is too large for that is planned greedily.

#include <optional>
#include <vector>

#include "cypher/planner/join_order/join_search.h"
#include "cypher/planner/join_order/wanted_order.h"

namespace graft::cypher {

// A plan that finds the matches in the order of an ORDER BY, so that a LIMIT ends it early.
struct OrderedStart {
  MatchState plan;
  LeafChoice leaf;                // the step that has the order
  double share = 1;               // of the plan's work that is expected to lead to the page
  double cost = 0;                // of that share, and of the further conflicts
  bool is_best = false;           // it is also the best plan for all matches
  bool is_safe = false;           // it finds all matches, and does not cost much more than the best plan if it has to
  bool has_small_regret = false;  // all its rows cost a small multiple of the best plan's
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

  // ---- Starts for a page (ordered_start.cc). `unordered` and `for_all` are what choose() has returned.
  std::optional<OrderedStart> cheapest_in_order(const QueryGraph& g, const MatchState& start, const WantedOrder& wanted,
                                                const MatchState& unordered, bool must_be_safe);
  // Binds the entity of the first sort key early, although not in its order. None: that would not pay.
  std::optional<MatchState> start_at_sort_key(const QueryGraph& g, const MatchState& before, const WantedOrder& wanted,
                                              const MatchState& unordered);
  // None: `for_all` is also the better way to the first values of a DISTINCT.
  std::optional<MatchState> choose_for_values(const QueryGraph& g, MatchState start, const WantedOrder& wanted,
                                              const MatchState& for_all);
  // The plan from the cheapest seek of a value, other than in the index or by the scan of `avoided`. None: there is
  // none.
  std::optional<MatchState> start_at_other_key(const QueryGraph& g, const MatchState& start, const LeafChoice& avoided);
  // Continues from the bound entities without a join, and so keeps the order of the rows.
  MatchState continue_in_order(const QueryGraph& g, MatchState state);
  // The share of the leaf's rows that lead to the wanted ones, if matches are spread evenly. 0: it has another order.
  double share_read(const QueryGraph& g, const LeafChoice& leaf, const WantedOrder& wanted, double matches) const;

 private:
  static bool is_better_next(const MatchState& a, const MatchState& b, const MatchState& before);
  bool choose_exactly(const QueryGraph& g, MatchState* state);
  bool search_from_both_ends(const QueryGraph& g, const JoinPart& part, MatchState* state);
  void consider_apart(const QueryGraph& g, const MatchState& before, const JoinPart& part, MatchState* after);

  // ---- ordered_start.cc
  // Finds those of the nodes that a value singles out. certain: a constraint or an id has to guarantee that.
  void bind_keys(const QueryGraph& g, const std::vector<Slot>& nodes, bool certain, MatchState* state);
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

// Marks the predicates that read only bound slots as done.
MatchState ready_for(const QueryGraph& g, MatchState start);

// Patterns with more than 60 relationships or 120 nodes are planned in the order in which they are written.
inline bool planned_as_written(const QueryGraph& g) { return g.edges.size() > 60 || g.nodes.size() > 120; }

}  // namespace graft::cypher
