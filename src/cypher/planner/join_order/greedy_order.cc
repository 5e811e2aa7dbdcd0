// The greedy order of a MATCH's steps, for patterns that JoinSearch would take too long for, and for tests that want
// the plain plan: from each promising start, always the step that leaves the fewest rows.

#include <algorithm>
#include <map>
#include <set>

#include "base/work_meter.h"
#include "cypher/planner/join_order/hints.h"
#include "cypher/planner/join_order/join_order.h"

namespace graft::cypher {
namespace {

constexpr size_t kMaxStarts = 12;

// Whether the edge can be expanded next: -1: no, 0: from its start, 1: from its end.
int side(const GraphEdge& e, const SlotSet& bound) {
  if (!all_bound(e.needs, bound)) return -1;
  const bool from = bound.contains(e.from), to = bound.contains(e.to);
  if (e.needs_both_ends) return from && to ? 0 : -1;
  if (e.bound) return bound.contains(e.slot) ? 0 : -1;
  if (from) return 0;
  return to ? 1 : -1;
}

// Records a step's bindings and the predicates it solves.
void bind(const QueryGraph& g, const MatchStep& step, MatchState* state) {
  WorkMeter::steps(1 + g.predicates.size() + state->bound.size());
  const int edge = step.kind == MatchStep::kLeaf ? step.leaf.edge : step.edge;
  if (edge < 0) {
    state->bound.insert(step.leaf.node);
  } else {
    const GraphEdge& e = g.edges[static_cast<size_t>(edge)];
    state->bound.insert({e.slot, e.from, e.to});
    state->edge_done[static_cast<size_t>(edge)] = true;
    state->bound.insert(e.binds.begin(), e.binds.end());
  }
  for (int p : step.leaf.solved) state->predicate_done[static_cast<size_t>(p)] = true;
}

}  // namespace

MatchState JoinOrder::choose_greedily(const QueryGraph& g, MatchState start) {
  if (planned_as_written(g)) {
    as_written(g, &start);
    return start;
  }
  const SlotSet& bound = start.bound;
  if (std::any_of(g.edges.begin(), g.edges.end(), [&](const GraphEdge& e) { return side(e, bound) >= 0; })) {
    greedy(g, &start);
    return start;
  }
  std::vector<LeafChoice> starts = paths_.leaves(g, start);
  const auto unhinted = [&](LeafChoice& leaf) {
    leaf.hints = hints_followed(leaf, g, inputs_.goal.hints, inputs_.catalog);
    return leaf.hints == 0;
  };
  if (std::vector<LeafChoice> hinted = starts; std::erase_if(hinted, unhinted) < starts.size())
    starts = std::move(hinted);
  std::ranges::sort(starts, {}, [&](const LeafChoice& leaf) { return leaf.rows + leaf.conflict_cost / start.runs; });
  if (starts.size() > kMaxStarts) starts.resize(kMaxStarts);
  MatchState best;
  bool found = false;
  for (const LeafChoice& leaf : starts) {
    MatchState state = greedy_from(g, leaf, start);
    if (!found || state.cost + (state.conflict_cost - best.conflict_cost) / start.runs < best.cost)
      best = std::move(state);
    found = true;
  }
  if (!found) {
    greedy(g, &start);
    return start;
  }
  return best;
}

MatchState JoinOrder::greedy_from(const QueryGraph& g, const LeafChoice& leaf, MatchState start) {
  apply_step(g, {.leaf = leaf}, &start);
  greedy(g, &start);
  return start;
}

void JoinOrder::apply_step(const QueryGraph& g, const MatchStep& step, MatchState* state) {
  if (step.kind == MatchStep::kLeaf) {
    state->cost += state->rows * step.leaf.cost;
    state->rows *= step.leaf.rows;
    state->conflict_cost = std::max(state->conflict_cost, step.leaf.conflict_cost);
  } else {
    const GraphEdge& e = g.edges[static_cast<size_t>(step.edge)];
    const double fan =
        inputs_.estimates.expand_rows(g, e, step.reversed, state->bound.contains(step.reversed ? e.from : e.to));
    state->cost += state->rows * std::max(1.0, fan);
    state->rows *= fan;
  }
  bind(g, step, state);
  for (size_t i = 0; i < g.predicates.size(); ++i) {
    if (state->predicate_done[i] || !all_bound(g.predicates[i].needs, state->bound)) continue;
    state->predicate_done[i] = true;
    Expr* e = g.predicates[i].expression;
    // The estimate of an expansion already includes the labels of its end
    if (!(step.kind == MatchStep::kExpand && e->kind == ExprKind::kHasLabels))
      state->rows *= inputs_.estimates.selectivity({e});
  }
  state->rows = std::max(state->rows, 1e-6);
  state->steps.push_back(step);
}

void JoinOrder::greedy(const QueryGraph& g, MatchState* state) {
  for (;;) {
    MatchState best;
    bool found = false;
    const auto consider = [&](const MatchStep& step) {
      MatchState next = *state;
      apply_step(g, step, &next);
      if (!found || is_better_next(next, best, *state)) best = std::move(next);
      found = true;
    };
    for (size_t i = 0; i < g.edges.size(); ++i) {
      if (state->edge_done[i]) continue;
      const int from = side(g.edges[i], state->bound);
      if (from < 0) continue;
      MatchStep step;
      step.kind = MatchStep::kExpand;
      step.edge = static_cast<int>(i);
      step.reversed = from == 1;
      consider(step);
      const GraphEdge& e = g.edges[i];
      if (from == 0 && !e.needs_both_ends && !e.bound && state->bound.contains(e.to) && e.from != e.to) {
        step.reversed = true;
        consider(step);
      }
    }
    if (!found) {
      for (const LeafChoice& leaf : paths_.leaves(g, *state)) {
        MatchStep step;
        step.leaf = leaf;
        consider(step);
      }
    }
    if (!found) return;
    *state = std::move(best);
  }
}

// Takes the first relationship in the text that leads on from a bound node, else the first node. Generated queries may
// have thousands of them, so only the predicates are checked at each step, and nothing is estimated.
void JoinOrder::as_written(const QueryGraph& g, MatchState* state) {
  std::map<Slot, std::vector<size_t>> edges_of;
  std::set<size_t> ready;
  const auto look = [&](size_t i) {
    if (!state->edge_done[i] && side(g.edges[i], state->bound) >= 0) ready.insert(i);
  };
  for (size_t i = 0; i < g.edges.size(); ++i) {
    for (Slot slot : {g.edges[i].from, g.edges[i].to}) edges_of[slot].push_back(i);
    look(i);
  }
  for (size_t next = 0;;) {
    MatchStep step;
    SlotSet fresh;
    while (next < g.nodes.size() && state->bound.contains(g.nodes[next])) ++next;
    for (size_t i = 0; ready.empty() && next == g.nodes.size() && i < g.edges.size(); ++i) look(i);  // those with needs
    if (!ready.empty()) {
      const size_t i = *ready.begin();
      ready.erase(ready.begin());
      step.kind = MatchStep::kExpand;
      step.edge = static_cast<int>(i);
      step.reversed = side(g.edges[i], state->bound) == 1;
      fresh = {g.edges[i].from, g.edges[i].to};
    } else {
      if (next == g.nodes.size()) return;
      std::vector<LeafChoice> found;
      paths_.node_leaves(g, g.nodes[next], *state, &found);
      step.leaf = std::move(found.front());
      fresh = {g.nodes[next]};
    }
    std::erase_if(fresh, [&](Slot slot) { return state->bound.contains(slot); });
    bind(g, step, state);
    for (size_t p = 0; p < g.predicates.size(); ++p) {
      if (!state->predicate_done[p]) state->predicate_done[p] = all_bound(g.predicates[p].needs, state->bound);
    }
    for (Slot slot : fresh) {
      for (size_t i : edges_of[slot]) look(i);
    }
    state->steps.push_back(std::move(step));
  }
}

}  // namespace graft::cypher
