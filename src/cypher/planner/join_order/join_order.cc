#include "cypher/planner/join_order/join_order.h"

#include <algorithm>
#include <bit>
#include <tuple>

namespace graft::cypher {

namespace {

bool reaches(const GraphEdge& e, const SlotSet& reach) {
  if (!all_bound(e.needs, reach)) return false;
  if (e.needs_both_ends) return reach.contains(e.from) && reach.contains(e.to);
  if (e.bound) return reach.contains(e.slot);
  return reach.contains(e.from) || reach.contains(e.to);
}

// The remaining relationships that are connected to `reach`.
JoinPart part_within_reach(const QueryGraph& g, const MatchState& state, SlotSet reach) {
  JoinPart part;
  std::vector<bool> taken = state.edge_done;
  for (bool grown = true; grown;) {
    grown = false;
    for (size_t i = 0; i < g.edges.size(); ++i) {
      const GraphEdge& e = g.edges[i];
      if (taken[i] || !reaches(e, reach)) continue;
      taken[i] = grown = true;
      reach.insert({e.from, e.to, e.slot});
      reach.insert(e.binds.begin(), e.binds.end());
      part.edges.push_back(static_cast<int>(i));
    }
  }
  std::sort(part.edges.begin(), part.edges.end());
  for (Slot node : g.nodes) {
    const bool there = std::any_of(part.edges.begin(), part.edges.end(), [&](int i) {
      return g.edges[static_cast<size_t>(i)].from == node || g.edges[static_cast<size_t>(i)].to == node;
    });
    if (there) part.nodes.push_back(node);
  }
  return part;
}

// The connected parts that are not connected to bound nodes.
std::vector<JoinPart> parts_apart(const QueryGraph& g, const MatchState& state) {
  std::vector<JoinPart> out;
  SlotSet seen = state.bound;
  for (Slot node : g.nodes) {
    if (seen.contains(node)) continue;
    JoinPart part = part_within_reach(g, state, {node});
    if (part.nodes.empty()) part.nodes.push_back(node);
    seen.insert(part.nodes.begin(), part.nodes.end());
    out.push_back(std::move(part));
  }
  return out;
}

// Those of the nodes that a single relationship of the part connects with `middle`.
SlotSet neighbours_among(const QueryGraph& g, const JoinPart& part, Slot middle, const SlotSet& nodes) {
  SlotSet out;
  for (const int i : part.edges) {
    const GraphEdge& e = g.edges[static_cast<size_t>(i)];
    const Slot other = e.from == middle ? e.to : e.to == middle ? e.from : kNoSlot;
    if (e.kind == EdgeKind::kSimple && !e.bound && nodes.contains(other)) out.insert(other);
  }
  return out;
}

}  // namespace

// Later steps run for each row, so the step with the fewest rows comes first. But a seek for one entity precedes the
// scan of an empty label, because that entity may hold a key that spares the scan.
bool JoinOrder::is_better_next(const MatchState& a, const MatchState& b, const MatchState& before) {
  const auto rank = [&](const MatchState& s) {
    return std::tuple(std::max(s.rows, before.rows), s.conflict_cost, s.rows, s.cost);
  };
  return rank(a) < rank(b);
}

MatchState ready_for(const QueryGraph& g, MatchState start) {
  start.edge_done.resize(g.edges.size());
  start.predicate_done.clear();
  for (const GraphPredicate& p : g.predicates) start.predicate_done.push_back(all_bound(p.needs, start.bound));
  return start;
}

MatchState JoinOrder::choose(const QueryGraph& g, MatchState start) {
  start.edge_done.resize(g.edges.size());
  start.predicate_done.resize(g.predicates.size());
  if (options_.uses(Optimisation::kJoinOrder) && !planned_as_written(g)) {
    MatchState exact = ready_for(g, start);
    if (choose_exactly(g, &exact)) return exact;
  }
  return choose_greedily(g, std::move(start));
}

// False: a part is too large.
bool JoinOrder::choose_exactly(const QueryGraph& g, MatchState* state) {
  const size_t most_edges = inputs_.estimates.has_samples() ? kExactEdgesWithSamples : kExactEdges;
  for (;;) {
    const JoinPart next = part_within_reach(g, *state, state->bound);
    if (next.edges.size() > most_edges) return false;
    if (!next.edges.empty()) {
      // A test for each row may have to follow very many paths from the row's node to find the one with a key.
      const auto is_path = [&](int edge) { return is_long_path(g.edges[static_cast<size_t>(edge)]); };
      const bool hinted = inputs_.goal.hints != nullptr && !inputs_.goal.hints->empty();
      if (inputs_.goal.few_rows && !hinted && next.edges.size() > 1 && std::ranges::any_of(next.edges, is_path))
        bind_keys(g, next.nodes, false, state);
      const MatchState before = *state;
      if (!JoinSearch(inputs_, g, before, next).run(state)) return false;
      state->has_input = true;
      continue;
    }
    MatchState best;
    bool found = false;
    for (const JoinPart& part : parts_apart(g, *state)) {
      if (part.edges.size() > most_edges) return false;
      MatchState after = *state;
      if (!search_from_both_ends(g, part, &after) && !JoinSearch(inputs_, g, *state, part).run(&after)) return false;
      if (inputs_.hash_joins && (state->has_input || state->runs > 1)) consider_apart(g, *state, part, &after);
      after.has_input = true;
      if (!found || is_better_next(after, best, *state)) best = std::move(after);
      found = true;
    }
    if (!found) return true;
    *state = std::move(best);
  }
}

// If keys single out two nodes that have a neighbour in common, finds both first. Then their lists are intersected, and
// it does not matter which of them is a hub, which no average tells. False: there are none, and nothing has changed.
bool JoinOrder::search_from_both_ends(const QueryGraph& g, const JoinPart& part, MatchState* state) {
  const bool hinted = inputs_.goal.hints != nullptr && !inputs_.goal.hints->empty();
  if (part.edges.size() < 2 || hinted || !options_.uses(Optimisation::kMultiwayJoins)) return false;
  SlotSet single;
  for (const Slot node : part.nodes) {
    std::vector<LeafChoice> leaves;
    paths_.node_leaves(g, node, *state, &leaves);
    const auto seeks_one = [](const LeafChoice& leaf) {
      return leaf.rows <= 1 && (leaf.op == PlanOp::kNodeIndexSeek || leaf.op == PlanOp::kNodeByIdSeek);
    };
    if (std::ranges::any_of(leaves, seeks_one)) single.insert(node);
  }
  for (const Slot middle : part.nodes) {
    const SlotSet ends = single.contains(middle) ? SlotSet() : neighbours_among(g, part, middle, single);
    if (ends.size() < 2) continue;
    MatchState after = *state;
    for (const JoinPart& next : {JoinPart{{}, {*ends.begin()}}, JoinPart{{}, {*ends.rbegin()}}, part}) {
      const MatchState before = after;
      if (!JoinSearch(inputs_, g, before, next).run(&after)) return false;
    }
    *state = std::move(after);
    return true;
  }
  return false;
}

// `after` finds an unconnected part for each of the rows so far. Replaces this by finding the part once and joining it
// with the rows, if that costs less: by hash if equalities tie them, else as a product. The hash table serves all runs
// of the plan.
void JoinOrder::consider_apart(const QueryGraph& g, const MatchState& before, const JoinPart& part, MatchState* after) {
  constexpr double kFewHeld = 1'000;  // more are not held if only a few rows are wanted
  constexpr double kBulkProbeCost = 0.5;
  for (int edge : part.edges) {
    const SlotSet reads = read_by_steps(g.edges[static_cast<size_t>(edge)]);
    if (std::any_of(reads.begin(), reads.end(), [&](Slot slot) { return before.bound.contains(slot); })) return;
  }
  MatchState alone;
  alone.alone = true;
  alone.edge_done = before.edge_done;
  alone.predicate_done = before.predicate_done;
  const MatchState start = alone;
  if (!JoinSearch(inputs_, g, start, part).run(&alone)) return;
  std::vector<bool> done = alone.predicate_done;
  const bool tied = !take_equalities(g, before.bound, alone.bound, &done).empty();
  const bool build_part = tied && (before.runs > 1 || alone.rows < before.rows);
  const double held = tied && !build_part ? before.rows : alone.rows;
  if ((!tied && !before.has_input) || held > kMaxBuilt || (!tied && inputs_.goal.few_rows && held > kFewHeld)) return;
  double cost = (alone.cost + kBuildCost * held) / (build_part ? before.runs : 1);
  // Many probes cost far less than as many seeks. But a write that scans a label conflicts with all others on it
  const bool in_bulk =
      build_part && before.rows > kFewHeld && inputs_.estimates.fixed_graph() && !inputs_.goal.few_rows;
  cost += tied ? (in_bulk ? kBulkProbeCost : kProbeCost) * (build_part ? before.rows : alone.rows)
               : kProductCost * before.rows * alone.rows;
  cost = inputs_.shaken(before.cost + cost, alone.steps.size());
  const int hints_alone = std::popcount(before.hints | alone.hints), hints_after = std::popcount(after->hints);
  const double more_conflicts = (alone.conflict_cost - after->conflict_cost) / before.runs;
  if (hints_alone != hints_after ? hints_alone < hints_after : cost + more_conflicts >= after->cost) return;
  MatchStep join;
  join.kind = MatchStep::kJoin;
  join.right = std::move(alone.steps);
  join.build_right = build_part;
  join.rows = after->rows;
  after->steps = before.steps;
  after->steps.push_back(std::move(join));
  after->cost = cost;
  after->conflict_cost = alone.conflict_cost;
  after->hints = before.hints | alone.hints;
}

}  // namespace graft::cypher
