#include <algorithm>

#include "cypher/plan/repeatable.h"
#include "cypher/planner/match_builder.h"
#include "cypher/planner/plan_builder.h"

namespace graft::cypher {

// Decorrelates a pattern that would run for each of many rows. One of the nodes that the rows give it is left unbound,
// the pattern is matched once for each value of its other arguments, and the rows look their node up among the matches
// (see PlanMemoize). This applies to MATCH after WITH, OPTIONAL MATCH and the patterns of subqueries alike.

namespace {

constexpr double kLookupCost = 8;    // the cost of a run that only looks up its node in the join
constexpr double kRequiredGain = 2;  // the join uses memory, and only one thread
// Runs that cost this share of the join come first, in case there are far fewer runs than estimated.
constexpr double kTrialShare = 1.0 / 16;

// Both plans share the pattern's expressions, which therefore must not have plans of their own.
bool can_be_planned_as_join(const QueryGraph& g) {
  const auto is_plain = [](const GraphEdge& e) {
    return e.inner == nullptr && !e.bound && !e.needs_both_ends && e.step_predicates.empty();
  };
  return !g.edges.empty() && g.edges.size() <= kExactEdges && g.paths.empty() && g.last_edges.empty() &&
         g.last_predicates.empty() && std::ranges::all_of(g.edges, is_plain) &&
         std::ranges::all_of(g.predicates, [](const GraphPredicate& p) { return is_repeatable(p.expression); });
}

SlotSet arguments_of(const QueryGraph& g, const SlotSet& bound, const PlanDraft& draft) {
  SlotSet slots(g.nodes.begin(), g.nodes.end());
  for (const GraphPredicate& p : g.predicates) {
    for (const Slot slot : p.needs) slots.insert({slot, draft.length_of(slot)});
  }
  std::erase_if(slots, [&](Slot slot) { return !bound.contains(slot); });
  return slots;
}

// Over all runs of the stream.
double distinct_arguments(const PlanStream& s, const SlotSet& slots, const CardinalityEstimator& estimates) {
  const PlanNode* const input = s.top != nullptr ? s.top : s.outer;
  if (slots.empty() || input == nullptr) return slots.empty() ? 1 : s.runs;
  return estimates.distinct_rows(*input, slots) * std::max(1.0, s.runs * s.rows / std::max(1.0, input->estimated_rows));
}

}  // namespace

std::optional<MatchBuilder::SubqueryJoin> MatchBuilder::choose_subquery_join(const QueryGraph& g,
                                                                             const MatchState& nested,
                                                                             const PlanStream& s, JoinOrder* order) {
  const double runs = s.runs * s.rows;
  if (tests_each_row_ || !estimates_.fixed_graph() ||
      !draft_.chooses(Optimisation::kSubqueryJoins, runs > kRequiredGain) || !can_be_planned_as_join(g))
    return std::nullopt;
  const SlotSet arguments = arguments_of(g, s.bound, draft_);
  double nested_cost = nested.cost * s.runs;
  if (builder_.few_rows_wanted()) {
    if (s.top != nullptr || arguments.size() == 1) return std::nullopt;  // a LIMIT, or a case for offer_semi_join()
    nested_cost /= std::max(1.0, nested.rows);
  }
  // A subquery also pays for starting its operators, but Memoize spares it the runs with repeated arguments.
  if (s.top == nullptr)
    nested_cost = kLookupCost * runs +
                  nested_cost * std::min(1.0, distinct_arguments(s, arguments, estimates_) / std::max(1.0, runs));

  std::optional<SubqueryJoin> best;
  double best_cost = 0;
  for (const Slot node : arguments) {
    if (std::ranges::none_of(g.edges, [&](const GraphEdge& e) { return e.from == node || e.to == node; })) continue;
    SubqueryJoin join{node, arguments, g};
    join.keys.erase(node);
    join.graph.introduced.insert(node);
    join.chosen = order->choose(join.graph, {.bound = join.keys});
    const double cost =
        distinct_arguments(s, join.keys, estimates_) * (join.chosen.cost + kBuildCost * join.chosen.rows) +
        kLookupCost * runs + nested.rows * s.runs;
    if (join.chosen.rows > kMaxBuilt || (best && cost >= best_cost)) continue;
    best = std::move(join);
    best_cost = cost;
  }
  if (!draft_.chooses(Optimisation::kSubqueryJoins, best_cost * kRequiredGain < nested_cost)) best.reset();
  return best;
}

void MatchBuilder::emit_subquery_join(QueryGraph* g, const MatchState& nested, SubqueryJoin* join, JoinOrder* order,
                                      PlanStream* s) {
  const auto emit = [&](QueryGraph* graph, const MatchState& chosen, const SlotSet& bound) {
    PlanStream stream{.bound = bound};
    MatchDone done{std::vector<bool>(graph->predicates.size()), std::vector<bool>(graph->edges.size())};
    filters(graph, &done.predicates, &stream, false);
    emit_steps(graph, chosen.steps, &done, &stream);
    filters(graph, &done.predicates, &stream, true);
    return stream;
  };
  const MatchState single =
      s->top == nullptr ? nested : order->choose(*g, {.bound = s->bound, .runs = std::max(1.0, s->runs * s->rows)});
  PlanStream inner = emit(g, single, s->bound);
  auto* memoize = draft_.node<PlanMemoize>();
  memoize->right = emit(&join->graph, join->chosen, join->keys).top;
  memoize->keys.assign(join->keys.begin(), join->keys.end());
  std::ranges::set_difference(inner.bound, s->bound, std::back_inserter(memoize->results));
  memoize->join_node = join->node;
  memoize->runs_before_join =
      options_.shake != 0
          ? options_.shake % 2
          : static_cast<uint64_t>(std::min(1e9, kTrialShare * join->chosen.cost / (single.cost + kLookupCost)));
  draft_.push(&inner, memoize, inner.rows);
  apply(inner, inner.bound, s);
}

}  // namespace graft::cypher
