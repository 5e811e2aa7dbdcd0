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

Slot entity_of(const QueryGraph& g, const LeafChoice& leaf) {
  return leaf.edge < 0 ? leaf.node : g.edges[static_cast<size_t>(leaf.edge)].slot;
}

graph::PropertyKeyId last_key_of(const LeafChoice& leaf) { return leaf.index->keys[leaf.keys.size() - 1]; }

bool stands_alone(const QueryGraph& g, Slot node) {
  return std::ranges::none_of(g.edges, [&](const GraphEdge& e) { return e.from == node || e.to == node; });
}

bool has_same_leaf(const MatchStep& a, const MatchStep& b) {
  return a.kind == b.kind && a.leaf.node == b.leaf.node && a.leaf.edge == b.leaf.edge && a.leaf.index == b.leaf.index &&
         a.leaf.keys.size() == b.leaf.keys.size();
}

}  // namespace

// A loop has to get its key back, needs a key that tells its rows apart, and continues after another bound each time. A
// literal can be that bound only in a generated text. A node apart from the pattern may hold the bound, and is then
// found first.
std::optional<LeafChoice> JoinOrder::paged_range(const QueryGraph& g, const WantedPage& page, MatchState* state) {
  const auto rank = [&](const LeafChoice& leaf) {
    const SeekKey& range = leaf.keys.back();
    SlotSet holders = g.introduced;
    for (const Slot node : g.nodes) holders.erase(node);
    holders.insert(entity_of(g, leaf));
    const KeyUse use =
        use_of_key(page.following, entity_of(g, leaf), inputs_.catalog.property_key_name(last_key_of(leaf)), holders);
    return std::tuple(inputs_.estimates.is_key(*leaf.index), range.lower->kind != ExprKind::kLiteral,
                      !range.lower_inclusive, use, -int64_t{range.lower->position.offset}, leaf.keys.size());
  };
  std::optional<LeafChoice> best;
  const auto consider = [&](const MatchState& before) {
    for (LeafChoice& leaf : paths_.leaves(g, before)) {
      if (!continues_after_key(leaf)) continue;
      const auto [is_key, varies, excludes_bound, use, position, keys] = rank(leaf);
      const bool may_be_cursor = use != KeyUse::kNone && (varies || (is_key && excludes_bound));
      if (!may_be_cursor || (best && rank(leaf) <= rank(*best))) continue;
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

std::optional<PagedStart> JoinOrder::choose_paged(const QueryGraph& g, MatchState state, const WantedPage& page,
                                                  const MatchState& unordered) {
  state.edge_done.resize(g.edges.size());
  for (const GraphPredicate& p : g.predicates) state.predicate_done.push_back(all_bound(p.needs, state.bound));
  const std::optional<LeafChoice> range = paged_range(g, page, &state);
  if (!range) return std::nullopt;
  apply_step(g, {.leaf = *range}, &state);
  const auto [own, other] = std::ranges::mismatch(state.steps, unordered.steps, has_same_leaf);
  if (own == state.steps.end() || other == unordered.steps.end()) {
    PagedStart same{unordered.steps};
    for (MatchStep& step : same.steps) step.instead.clear();  // it may start elsewhere
    return same;
  }
  // Either way to the order could list all of countless paths for a single page, and several incoming rows have an
  // order of their own. Then the plan starts at the range only if the statement is written that way.
  bool is_countless = false, is_endless = false,
       starts_as_written = page.of_first_clause.contains(entity_of(g, *range));
  for (const GraphEdge& e : g.edges) {
    if (!inputs_.estimates.may_have_countless_paths(g, e)) continue;
    is_countless = true;
    is_endless |= !e.length.max;
    starts_as_written &= e.clause > 0;
  }
  if ((is_countless || !page.one_input_row) && !starts_as_written) return std::nullopt;

  state.has_input = true;
  if (MatchState exact = state; choose_exactly(g, &exact)) state = std::move(exact);
  else greedy(g, &state);
  // The matches of countless paths are seldom spread evenly over the range.
  const double share = is_countless ? 1 : std::min(1.0, page.rows / std::max(1.0, unordered.rows));
  const double sorted_cost = unordered.cost + unordered.rows + unordered.conflict_cost;
  if (inputs_.shaken(share * state.cost + range->conflict_cost, 0) < sorted_cost || (is_endless && page.one_input_row))
    return PagedStart{std::move(state.steps)};
  if (!page.one_input_row) return std::nullopt;
  return PagedStart{unordered.steps, entity_of(g, *range), inputs_.catalog.property_key_name(last_key_of(*range))};
}

}  // namespace graft::cypher
