// A loop that takes a page without ORDER BY, and continues after the greatest key of that page, relies on the order of
// the index on that key. So the matches get this order whichever plan finds them: the plan starts at the index, or its
// matches are sorted.

#include <algorithm>
#include <tuple>

#include "cypher/planner/join_order/join_order.h"

namespace graft::cypher {
namespace {

// Whether the leaf reads a range index in the order of one key, from a lower bound on.
bool continues_after_key(const LeafChoice& leaf) {
  if (leaf.index == nullptr || leaf.index->kind != graph::IndexKind::kRange) return false;
  const SeekKey& last = leaf.keys.back();
  const bool bounded =
      last.kind == SeekKind::kRange ? last.lower != nullptr : !std::ranges::all_of(last.further, &SeekBound::upper);
  return bounded && std::ranges::count(leaf.keys, SeekKind::kIn, &SeekKey::kind) == 0;
}

bool stands_alone(const QueryGraph& g, Slot node) {
  return std::ranges::none_of(g.edges, [&](const GraphEdge& e) { return e.from == node || e.to == node; });
}

bool has_same_leaf(const MatchStep& a, const MatchStep& b) {
  return a.kind == b.kind && a.leaf.node == b.leaf.node && a.leaf.edge == b.leaf.edge && a.leaf.index == b.leaf.index &&
         a.leaf.keys.size() == b.leaf.keys.size();
}

}  // namespace

// A loop needs a key that tells its rows apart, and gives it another bound each time. A node apart from the pattern may
// hold that bound, and is then found first.
std::optional<LeafChoice> JoinOrder::paged_range(const QueryGraph& g, MatchState* state) {
  const auto rank = [&](const LeafChoice& leaf) {
    return std::tuple(inputs_.estimates.is_key(*leaf.index), leaf.keys.back().lower->kind != ExprKind::kLiteral,
                      leaf.keys.size(), inputs_.estimates.statistics().index_distinct(leaf.index->id));
  };
  std::optional<LeafChoice> best;
  const auto consider = [&](const MatchState& before) {
    for (LeafChoice& leaf : paths_.leaves(g, before)) {
      if (!continues_after_key(leaf) || (best && rank(leaf) <= rank(*best))) continue;
      best = std::move(leaf);
      *state = before;
    }
  };
  const MatchState start = *state;
  consider(start);
  for (const Slot node : g.nodes) {
    if (start.bound.contains(node) || !stands_alone(g, node)) continue;
    MatchState found = start;
    if (JoinSearch(inputs_, g, start, {{}, {node}}).run(&found)) consider(found);
  }
  return best;
}

std::optional<PagedStart> JoinOrder::choose_paged(const QueryGraph& g, MatchState state, double page_rows,
                                                  const MatchState& unordered) {
  state.edge_done.resize(g.edges.size());
  for (const GraphPredicate& p : g.predicates) state.predicate_done.push_back(all_bound(p.needs, state.bound));
  const std::optional<LeafChoice> range = paged_range(g, &state);
  if (!range) return std::nullopt;
  apply_step(g, {.leaf = *range}, &state);
  const auto [own, other] = std::ranges::mismatch(state.steps, unordered.steps, has_same_leaf);
  if (own == state.steps.end() || other == unordered.steps.end()) {
    PagedStart same{unordered.steps};
    for (MatchStep& step : same.steps) step.instead.clear();  // it may start elsewhere
    return same;
  }
  // Paths from a key may be countless, and either way to the order could list them all for a single page.
  const bool has_paths = std::ranges::any_of(g.edges, [](const GraphEdge& e) { return e.kind != EdgeKind::kSimple; });
  if (has_paths && (other->kind == MatchStep::kExpand || other->leaf.conflict_cost < kScanConflictCost))
    return std::nullopt;

  state.has_input = true;
  if (MatchState exact = state; choose_exactly(g, &exact)) state = std::move(exact);
  else greedy(g, &state);
  const double page_cost = std::min(1.0, page_rows / std::max(1.0, unordered.rows)) * state.cost;
  if (inputs_.shaken(page_cost + range->conflict_cost, 0) < unordered.cost + unordered.rows + unordered.conflict_cost)
    return PagedStart{std::move(state.steps)};
  const Slot entity = range->edge < 0 ? range->node : g.edges[static_cast<size_t>(range->edge)].slot;
  return PagedStart{unordered.steps, entity,
                    inputs_.catalog.property_key_name(range->index->keys[range->keys.size() - 1])};
}

}  // namespace graft::cypher
