// Starts that provide the order of an ORDER BY ... LIMIT (Selinger's "interesting orders"). Such a plan costs only the
// share of its work that leads to the first rows. The same holds for starts that lead to the first values of a
// DISTINCT.

#include <algorithm>
#include <cmath>

#include "cypher/plan/repeatable.h"
#include "cypher/planner/join_order/join_order.h"

namespace graft::cypher {
namespace {

// Without a fallback, an ordered plan that runs to its end may cost this many times as much as the best plan.
constexpr double kMaxRegret = 4;
constexpr double kFirstEntries = 16;  // a seek reads these in any case

// The entries that a plan follows before a LIMIT can end it. They are few if each has many matches, because an
// expansion passes its first rows on before it takes the next entry.
double first_entries(const LeafChoice& leaf, double matches) {
  return kFirstEntries / std::max(1.0, matches / std::max(1.0, leaf.rows));
}

bool finds_at_most_one(const LeafChoice& leaf) {
  const auto is_equality = [](const SeekKey& key) { return key.kind == SeekKind::kEqual; };
  if (leaf.cover) return false;
  if (leaf.index == nullptr) return leaf.op == PlanOp::kNodeByIdSeek && !leaf.many;
  return leaf.index->unique && leaf.keys.size() == leaf.index->keys.size() &&
         std::ranges::all_of(leaf.keys, is_equality);
}

bool only_expands_from(const LeafChoice& leaf, const std::vector<MatchStep>& steps) {
  if (steps.empty() || steps[0].kind != MatchStep::kLeaf) return false;
  const LeafChoice& first = steps[0].leaf;
  return first.op == leaf.op && first.index == leaf.index && first.node == leaf.node && first.edge == leaf.edge &&
         std::all_of(steps.begin() + 1, steps.end(), [](const MatchStep& s) { return s.kind == MatchStep::kExpand; });
}

bool binds_before_long_paths(const QueryGraph& g, const std::vector<MatchStep>& steps, Slot node) {
  for (const MatchStep& step : steps) {
    const int edge = step.kind == MatchStep::kLeaf ? step.leaf.edge : step.edge;
    if (step.kind == MatchStep::kJoin) return false;
    if (edge < 0 && step.leaf.node == node) return true;
    if (edge < 0) continue;
    const GraphEdge& e = g.edges[static_cast<size_t>(edge)];
    if (is_long_path(e)) return false;
    if (e.from == node || e.to == node) return true;
  }
  return false;
}

// Whether the plan begins at an incoming row, at a node that a value singles out, or at the indexed value of the
// entities that are sorted. For a page, any indexed value counts.
bool starts_at_key(const QueryGraph& g, const MatchState& plan, const MatchState& start, const WantedOrder& wanted,
                   const CardinalityEstimator& estimates) {
  constexpr double kMostNodes = 4;  // allows for the error of the estimate
  if (plan.steps.empty() || plan.steps[0].kind != MatchStep::kLeaf) return true;
  const LeafChoice& leaf = plan.steps[0].leaf;
  if (leaf.conflict_cost < kSharedValueConflictCost) return true;
  if (leaf.conflict_cost < kScanConflictCost)
    return wanted.of_page || leaf.edge >= 0 || leaf.node == wanted.keys[0].slot || leaf.rows <= kMostNodes;
  // Without a relationship, a scan for an unindexed value holds all entities that the index would.
  return !g.edges.empty() && leaf.edge < 0 && has_property_equality(g, leaf.node) &&
         estimates.nodes_passing(g, leaf.node, start.bound) <= kMostNodes;
}

}  // namespace

double JoinOrder::share_read(const QueryGraph& g, const LeafChoice& leaf, const WantedOrder& wanted,
                             double matches) const {
  double ties = 1;  // entities
  if (leaf.cover) return 0;
  if (leaf.index == nullptr) {
    const bool scan = leaf.op == PlanOp::kAllNodesScan || leaf.op == PlanOp::kNodeByLabelScan;
    if (!scan || order_of_node_scan(leaf.node, wanted.keys).keys == 0) return 0;
  } else {
    PlanIndexSeek seek(leaf.op);
    set_index(*leaf.index, inputs_.catalog, &seek);
    seek.entity = leaf.edge < 0 ? leaf.node : g.edges[static_cast<size_t>(leaf.edge)].slot;
    seek.keys = leaf.keys;
    const ServedOrder served = order_of_seek(seek, wanted.keys);
    const bool needs_all =
        leaf.unindexed == Unindexed::kAnywhere || (leaf.unindexed == Unindexed::kLast && served.descending);
    const bool has_all = !inputs_.estimates.restricted() && paths_.indexed_share(*leaf.index) >= 1;
    if (served.keys == 0 || (needs_all && !has_all && options_.shake == 0)) return 0;
    if (wanted.grouped || wanted.more_keys || served.keys < wanted.keys.size() ||
        (wanted.of_page && served.index_keys < seek.properties.size())) {
      const Statistics& statistics = inputs_.estimates.statistics();
      const double values =
          std::pow(static_cast<double>(statistics.index_distinct(seek.index)),
                   static_cast<double>(served.index_keys) / static_cast<double>(seek.properties.size()));
      ties = static_cast<double>(statistics.index_entries(seek.index)) / std::max(1.0, values);
    }
  }
  return wanted.rows / std::max(1.0, matches) +
         (first_entries(leaf, matches) + ties * (wanted.grouped ? wanted.rows : 1)) / std::max(1.0, leaf.rows);
}

void JoinOrder::bind_keys(const QueryGraph& g, const std::vector<Slot>& nodes, bool certain, MatchState* state) {
  for (const Slot node : nodes) {
    std::vector<LeafChoice> leaves;
    if (!state->bound.contains(node)) paths_.node_leaves(g, node, *state, &leaves);
    const auto singles_out = [&](const LeafChoice& leaf) {
      const bool is_likely = leaf.conflict_cost < kScanConflictCost && leaf.rows <= 1;
      return !leaf.may_fail && (finds_at_most_one(leaf) || (is_likely && !certain));
    };
    if (const auto seek = std::ranges::find_if(leaves, singles_out); seek != leaves.end())
      apply_step(g, {.leaf = *seek}, state);
  }
}

// A path is searched far faster if both of its ends are known.
MatchState JoinOrder::continue_in_order(const QueryGraph& g, MatchState state) {
  if (std::ranges::any_of(g.edges, is_long_path)) bind_keys(g, g.nodes, false, &state);
  greedy(g, &state);
  return state;
}

std::optional<OrderedStart> JoinOrder::cheapest_in_order(const QueryGraph& g, const MatchState& start,
                                                         const WantedOrder& wanted, const MatchState& unordered,
                                                         bool must_be_safe) {
  const MatchState unkeyed = ready_for(g, start);
  MatchState keyed = unkeyed;
  bind_keys(g, g.nodes, true, &keyed);  // one row keeps the order of what follows
  if (keyed.bound.contains(wanted.keys[0].slot)) return std::nullopt;
  // A relationship is sought with both of its ends.
  if (std::ranges::contains(g.edges, wanted.keys[0].slot, &GraphEdge::slot)) keyed = unkeyed;
  keyed.rows = std::max(keyed.rows, start.rows);
  MatchState for_order = keyed;
  for_order.for_order = true;
  // A subquery may start at a key, and only a known end keeps a search from listing countless paths.
  const auto is_countless = [&](const GraphEdge& e) { return inputs_.estimates.may_have_countless_paths(g, e); };
  const bool needs_keys =
      !keyed.steps.empty() && (!wanted.later_filters.empty() ||
                               std::ranges::any_of(g.predicates, contains_subquery, &GraphPredicate::expression) ||
                               std::ranges::any_of(g.edges, is_countless));
  const auto is_sought_without_keys = [&](const LeafChoice& leaf) {
    const auto is_known = [&](int p) {
      return std::ranges::none_of(g.predicates[static_cast<size_t>(p)].needs,
                                  [&](Slot slot) { return keyed.bound.contains(slot) && !start.bound.contains(slot); });
    };
    return std::ranges::all_of(leaf.solved, is_known) && std::ranges::all_of(leaf.narrowed_by, is_known);
  };
  std::optional<OrderedStart> best;
  for (const LeafChoice& leaf : paths_.leaves(g, for_order)) {
    OrderedStart next{.leaf = leaf, .share = share_read(g, leaf, wanted, unordered.rows)};
    if (next.share <= 0) continue;
    next.is_best = only_expands_from(leaf, unordered.steps);
    if (next.is_best) {
      next.plan = unordered;
      next.leaf = unordered.steps[0].leaf;
    } else if (wanted.keeps_key && leaf.conflict_cost >= kScanConflictCost &&
               starts_at_key(g, unordered, start, wanted, inputs_.estimates)) {
      continue;
    } else {
      next.plan = keyed;
      apply_step(g, {.leaf = leaf}, &next.plan);
      next.plan = continue_in_order(g, std::move(next.plan));
      // A key that is bound first may be a hub, which each entity then has to be matched against.
      if (!keyed.steps.empty() && !needs_keys && is_sought_without_keys(leaf)) {
        MatchState expanded = greedy_from(g, leaf, unkeyed);
        if (only_expands_from(leaf, expanded.steps)) next.plan = std::move(expanded);
      }
    }
    next.has_small_regret = next.is_best || next.plan.cost <= kMaxRegret * (unordered.cost + unordered.rows);
    next.is_safe = next.is_best || (leaf.unindexed == Unindexed::kNone && !leaf.may_fail && next.has_small_regret);
    const double more_conflicts = std::max(0.0, next.leaf.conflict_cost - unordered.conflict_cost) / start.runs;
    next.cost = inputs_.shaken(next.share * next.plan.cost * kIndexOrderCost + more_conflicts, next.plan.steps.size());
    if ((next.is_safe || !must_be_safe) && (!best || next.cost < best->cost)) best = std::move(next);
  }
  return best;
}

std::optional<MatchState> JoinOrder::start_at_other_key(const QueryGraph& g, const MatchState& start,
                                                        const LeafChoice& avoided) {
  const MatchState ready = ready_for(g, start);
  std::vector<LeafChoice> seeks = paths_.leaves(g, ready);
  std::erase_if(seeks, [&](const LeafChoice& leaf) {
    const bool is_avoided = leaf.index == avoided.index && leaf.node == avoided.node && leaf.edge == avoided.edge;
    return leaf.conflict_cost >= kScanConflictCost || is_avoided;
  });
  if (seeks.empty()) return std::nullopt;
  return greedy_from(g, *std::ranges::min_element(seeks, {}, &LeafChoice::cost), ready);
}

// Without an index on the first sort key, a plan that binds that key before it searches long paths can still drop the
// rows that cannot be among the first (PlanTopBound). Of n rows in a random order, about ln(n) times the wanted number
// pass that test.
std::optional<MatchState> JoinOrder::start_at_sort_key(const QueryGraph& g, const MatchState& before,
                                                       const WantedOrder& wanted, const MatchState& unordered) {
  const MatchState start = ready_for(g, before);
  const Slot node = wanted.keys[0].slot;
  if (wanted.grouped || wanted.of_page || wanted.keys[0].access == nullptr || !g.introduced.contains(node) ||
      std::ranges::count(g.nodes, node) == 0 || std::ranges::none_of(g.edges, is_long_path) ||
      !options_.uses(Optimisation::kTopBound) || starts_at_key(g, unordered, start, wanted, inputs_.estimates) ||
      binds_before_long_paths(g, unordered.steps, node))
    return std::nullopt;
  std::vector<LeafChoice> leaves;
  paths_.node_leaves(g, node, start, &leaves);
  const LeafChoice& leaf = *std::ranges::min_element(leaves, {}, &LeafChoice::cost);
  MatchState state = start;
  apply_step(g, {.leaf = leaf}, &state);
  const double rows = std::max(1.0, state.rows);
  greedy(g, &state);
  const double share = (wanted.rows / std::max(1.0, unordered.rows) + kFirstEntries / rows) * std::log(2 + rows);
  const double more_conflicts = std::max(0.0, leaf.conflict_cost - unordered.conflict_cost) / start.runs;
  const double cost = inputs_.shaken(leaf.cost + share * state.cost * kMaxRegret + more_conflicts, state.steps.size());
  if (!only_expands_from(leaf, state.steps) || state.cost > kMaxRegret * unordered.cost || cost >= unordered.cost)
    return std::nullopt;
  return state;
}

// Returns the fewest rows that any step leaves once the slots are bound. Later steps only repeat the values of those.
double JoinOrder::apply_steps(const QueryGraph& g, const std::vector<MatchStep>& steps, const SlotSet& slots,
                              MatchState* state) {
  double fewest = HUGE_VAL;
  for (const MatchStep& step : steps) {
    apply_step(g, step, state);
    if (all_bound(slots, state->bound)) fewest = std::min(fewest, state->rows);
  }
  return std::min(fewest, state->rows);
}

// A plan that binds the items early finds all matches of one value before it comes to the next value.
std::optional<MatchState> JoinOrder::choose_for_values(const QueryGraph& g, MatchState start, const WantedOrder& wanted,
                                                       const MatchState& for_all) {
  if (g.edges.empty() || g.edges.size() > kExactEdges || for_all.steps.empty() ||
      !only_expands_from(for_all.steps[0].leaf, for_all.steps))
    return std::nullopt;
  start = ready_for(g, std::move(start));
  SlotSet reads;
  double values = 1;
  for (const Expr* item : wanted.distinct_items) {
    for (const Slot slot : slots_of(item, g.introduced)) reads.insert(slot);
    values *= inputs_.estimates.distinct_values(item).value_or(1);
  }
  struct Candidate {
    MatchState state;
    double sources = 0;  // the rows that may bring a new value
  };
  std::vector<Candidate> candidates;
  const auto add = [&](const std::vector<MatchStep>& steps) {
    Candidate& c = candidates.emplace_back(Candidate{start});
    c.sources = apply_steps(g, steps, reads, &c.state);
    values = std::min(values, c.sources);
  };
  add(for_all.steps);
  for (const LeafChoice& leaf : paths_.leaves(g, start)) {
    const MatchState state = greedy_from(g, leaf, start);
    if (only_expands_from(leaf, state.steps)) add(state.steps);
  }
  if (values <= wanted.rows) return std::nullopt;                       // the LIMIT is never reached
  const double needed = wanted.rows * values / (values - wanted.rows);  // the last values take the most draws
  const MatchState& usual = candidates[0].state;
  Candidate* best = nullptr;
  double least = HUGE_VAL;
  for (Candidate& c : candidates) {
    const double regret = std::max(1.0, c.state.cost / usual.cost);
    const double first =
        std::min(1.0, needed / c.sources) * c.state.cost + kFirstEntries * static_cast<double>(c.state.steps.size());
    const double more_conflicts = std::max(0.0, c.state.conflict_cost - usual.conflict_cost) / start.runs;
    // A plan has to gain more if the estimates hold than it loses if it runs to its end.
    const double cost = inputs_.shaken(first * regret + more_conflicts, static_cast<uint64_t>(&c - candidates.data()));
    if (regret > kMaxRegret || cost >= least) continue;
    least = cost;
    best = &c;
  }
  if (best == nullptr || best->sources <= candidates[0].sources) return std::nullopt;
  return std::move(best->state);
}

}  // namespace graft::cypher
