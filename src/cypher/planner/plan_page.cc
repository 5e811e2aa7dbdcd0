// A MATCH before a LIMIT without ORDER BY. If its pattern has a page key (join_order/page_key.h), it is planned as if
// the matches of each incoming row had an ORDER BY on that key. Where that order cannot be promised, costs too much,
// or is not enough for a loop, the statement gets a notification.

#include <algorithm>
#include <climits>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cypher/plan/describe.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/planner/plan_builder.h"

namespace graft::cypher {
namespace {

// The beginning of a pattern: these nodes and the first edges. Its edges and predicates keep their numbers.
template <class Test>
QueryGraph first_part_of(QueryGraph g, size_t edges, const Test& has_node) {
  g.edges.resize(edges);
  std::erase_if(g.nodes, [&](Slot node) { return !has_node(node); });
  return g;
}

// Replaces the slots that the operator computes by those from which it computes them.
void trace_to_input(const PlanNode& n, SlotSet* slots) {
  const auto trace = [&](const std::vector<SlotExpr>& items) {
    const SlotSet input(n.left->available.begin(), n.left->available.end());
    for (const SlotExpr& item : items) {
      if (slots->erase(item.slot) > 0) slots->merge(slots_of(item.expression, input));
    }
  };
  if (n.op == PlanOp::kProjection) trace(static_cast<const PlanProjection&>(n).items);
  if (n.op == PlanOp::kEagerAggregation) trace(static_cast<const PlanAggregation&>(n).grouping);
}

// Whether the operator may return several rows that all have the same values in these slots, because those values stem
// from one row. The estimates do not count for a list, whose next call may bring several bounds.
bool may_repeat(const PlanNode* input, SlotSet slots, const CardinalityEstimator& estimates) {
  if (has_at_most_one_row(input)) return false;
  for (const PlanNode* n = input; n != nullptr && std::ranges::includes(n->available, slots); n = n->left) {
    if (slots.empty() || has_at_most_one_row(n)) return true;
    if (input->estimated_rows > 1 && !has_given_order(n) && estimates.distinct_rows(*n, slots) <= 1) return true;
    trace_to_input(*n, &slots);
  }
  return false;
}

Notification page_warning(const PageKey& key, std::string description) {
  return {.code = "Neo.ClientNotification.Statement.UnorderedPageWarning",
          .title = "The rows before a LIMIT may come in any order.",
          .description = std::move(description),
          .severity = "WARNING",
          .category = "GENERIC",
          .position = key.position};
}

}  // namespace

bool MatchBuilder::try_match_page(QueryGraph* g, const std::vector<Hint>* hints, const std::vector<PageKey>& keys,
                                  MatchDone* done, PlanStream* s) {
  const PageKey& key = keys[0];
  const auto refuse = [&](const std::string& reason) {
    advise_order(key, reason);
    return false;
  };
  if (key.kind == PageKey::Kind::kUnordered)
    return refuse(key.order[0].descending ? "The key has only an upper bound"
                                          : "Many entities share each value of the key");
  if (key.kind == PageKey::Kind::kFewTies && key.excludes_bound) warn_of_ties(key);
  if (!hints->empty()) {
    match_steps(g, hints, {}, done, s);
    if (!provide_order(s->top, key.order)) advise_order(key, "A hint has chosen another plan");
    return true;
  }
  // A sort lists all paths. Paths that can multiply therefore have an order only if an earlier clause has the key.
  int first_countless = INT_MAX, first_endless = INT_MAX;  // clauses
  for (const GraphEdge& e : g->edges) {
    if (!estimates_.may_have_countless_paths(*g, e)) continue;
    first_countless = std::min(first_countless, e.clause);
    if (!e.length.max) first_endless = std::min(first_endless, e.clause);
  }
  if (first_countless <= draft_.clause_of(key.order[0].slot))
    return refuse("The pattern may have too many paths to sort");
  filters(g, &done->predicates, s, false);
  if (key.holder != kNoSlot) {
    QueryGraph holder = first_part_of(*g, 0, [&](Slot node) { return node == key.holder; });
    match_steps(&holder, nullptr, {}, done, s);
  }
  const WantedOrder wanted{.keys = key.order, .rows = builder_.page_rows(), .of_page = true};
  const SlotSet arguments = slots_of(key.bound, s->bound);
  // Rows with one bound share a page, so their matches are sorted together, unless the rows have an order of their own.
  const bool shares_page = may_repeat(s->top, arguments, estimates_);
  const bool sorts_together = shares_page && !has_given_order(s->top) && first_endless == INT_MAX;
  if (keys.size() > 1)
    advise_order(keys[1], fmt::format("The page has the order of `{}`, which suits a loop that continues by that key",
                                      to_text(*key.order[0].access)));
  else if ((shares_page && !sorts_together) || may_repeat(builder_.rows_of_page_outside(), arguments, estimates_))
    advise_order(key, "The pattern may be matched for several rows, one after another");
  const std::string too_dear = "The pattern has too many matches to sort";
  if (sorts_together) return match_steps(g, nullptr, wanted, done, s) || refuse(too_dear);

  const auto is_before_endless = [&](const GraphEdge& e) { return e.clause < first_endless; };
  QueryGraph ordered =
      first_part_of(*g, static_cast<size_t>(std::ranges::count_if(g->edges, is_before_endless)),
                    [&](Slot node) { return s->bound.contains(node) || draft_.clause_of(node) < first_endless; });
  PlanStream matches{.bound = s->bound, .runs = s->runs * std::max(1.0, s->rows), .outer = s->top ? s->top : s->outer};
  if (!match_steps(&ordered, nullptr, wanted, done, &matches)) return refuse(too_dear);
  apply(matches, matches.bound, s);
  if (first_endless != INT_MAX) match_steps(g, nullptr, {}, done, s);
  return true;
}

void MatchBuilder::put_in_order(const std::vector<OrderKey>& keys, PlanStream* s) {
  if (provide_order(s->top, keys)) return;
  const SlotSet bound = s->bound;
  auto* projection = draft_.node<PlanProjection>();
  auto* sort = draft_.node<PlanSort>(PlanOp::kSort);
  for (const OrderKey& key : keys) {
    const Slot slot = draft_.new_slot(SlotKind::kValue);
    projection->items.push_back({slot, expression_of(key, draft_.arena())});
    sort->keys.push_back({slot});
    s->bound.insert(slot);
  }
  sort->on_demand = draft_.uses(Optimisation::kTopRows);
  draft_.push(s, projection, s->rows);
  draft_.push(s, sort, s->rows);
  s->bound = bound;
}

void MatchBuilder::advise_order(const PageKey& key, const std::string& reason) {
  std::vector<std::string> parts;
  for (const OrderKey& part : key.order) parts.push_back(to_text(*part.access) + (part.descending ? " DESC" : ""));
  notifications_.push_back(page_warning(
      key,
      fmt::format("{0}, so the rows may not be in the order of `{1}`. A loop that continues after the {2} value of "
                  "each page can then miss rows. For such a loop, add ORDER BY {1} before the LIMIT.",
                  reason, fmt::join(parts, ", "), key.order[0].descending ? "least" : "greatest")));
}

void MatchBuilder::warn_of_ties(const PageKey& key) {
  notifications_.push_back(page_warning(
      key,
      fmt::format("Several entities share a value of `{0}`. A loop that continues after the greatest value of each "
                  "page can miss the other rows with that value. For such a loop, add ORDER BY {0} before the LIMIT, "
                  "and continue with >= unless the values are unique among the matches.",
                  to_text(*key.order[0].access))));
}

}  // namespace graft::cypher
