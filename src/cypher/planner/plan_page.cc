// A MATCH or a WHERE before a LIMIT without ORDER BY. If it has a page key (join_order/page_key.h), it is planned as if
// it had an ORDER BY on that key and on the ids of its entities, whatever that costs.

#include <algorithm>
#include <climits>
#include <optional>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cypher/plan/describe.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/planner/join_order/key_use.h"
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

// Whether the rows come from one list or scan, and these slots are computed from its items.
bool has_own_values(const PlanNode* rows, SlotSet slots) {
  for (; rows->left != nullptr && has_trait(*rows, OperatorTraits::kNoRepeat); rows = rows->left) {
    if (rows->op != PlanOp::kProjection) continue;
    const SlotSet input(rows->left->available.begin(), rows->left->available.end());
    for (const SlotExpr& item : static_cast<const PlanProjection*>(rows)->items) {
      if (slots.erase(item.slot) > 0) slots.merge(slots_of(item.expression, input));
    }
  }
  if (rows->left == nullptr) return !slots.empty();
  return has_at_most_one_row(rows->left) && !std::ranges::includes(rows->left->available, slots);
}

// Restates a column of the plan in terms of the entity that it is computed from. Drops it if that is not possible.
void follow_column(const PlanNode* top, const PlanNode* input, std::vector<OrderKey>* column) {
  for (const PlanNode* n = top; n != nullptr && n != input; n = n->left) {
    if (n->op == PlanOp::kProjection) follow_items(static_cast<const PlanProjection*>(n)->items, column);
    if (n->op == PlanOp::kEagerAggregation) follow_items(static_cast<const PlanAggregation*>(n)->grouping, column);
    if (n->op != PlanOp::kUnion) {
      follow_column(n->right, input, column);
    } else if (const auto* both = static_cast<const PlanUnion*>(n); !column->empty()) {  // the first branch has the key
      const auto place = std::ranges::find(both->slots, column->front().slot);
      if (place != both->slots.end()) column->front().slot = both->left_slots[place - both->slots.begin()];
    }
  }
}

// The key in terms of the columns that a subquery returns.
std::optional<OrderKey> returned_key(const OrderKey& key, const PlanStream& s, const PlanNode* input) {
  for (const Slot slot : s.bound) {
    std::vector<OrderKey> column = {{.slot = slot}};
    follow_column(s.top, input, &column);
    if (column.empty() || column[0].slot != key.slot) continue;
    const Expr* access = column[0].access;
    if (access == nullptr) return OrderKey{.slot = slot, .access = key.access};
    if (access->kind == key.access->kind && access->name == key.access->name) return OrderKey{.slot = slot};
  }
  return std::nullopt;
}

// Rows that differ only in other slots look the same to the later clauses, and so need no order.
SlotSet slots_that_show(const QueryGraph& g, std::span<Clause* const> following) {
  SlotSet slots = slots_read_by(following);
  for (const NamedPath& path : g.paths) {
    if (slots.contains(path.slot)) collect_slots(path.expression, &slots);
  }
  return slots;
}

// Entities sort by their ids.
std::vector<OrderKey> order_with_id(const PageKey& key) {
  std::vector<OrderKey> order = key.order;
  if (order.back().access->kind == ExprKind::kProperty) order.push_back({.slot = order[0].slot});
  return order;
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

const PageKey& MatchBuilder::choose_page_key(const std::vector<PageKey>& keys) {
  if (keys[0].skips_ties) warn_of_ties(keys[0]);
  if (keys.size() > 1 && keys[1].is_unique == keys[0].is_unique) warn_of_rival(keys[0], keys[1]);
  return keys[0];
}

void MatchBuilder::order_filtered_page(Expr* where, std::span<Clause* const> following, PlanStream* s) {
  QueryGraph g;
  for (const Slot slot : slots_of(where, s->bound)) {
    const SlotKind kind = draft_.plan().slots[slot].kind;
    if (kind == SlotKind::kNode || kind == SlotKind::kRelationship) g.introduced.insert(slot);
  }
  std::vector<Expr*> conditions;
  split_conjunction(where, &conditions);
  for (Expr* condition : conditions) g.predicates.push_back({condition, slots_of(condition, g.introduced)});
  const std::vector<PageKey> keys = page_keys_of(g, {}, following, estimates_, &draft_);
  if (keys.empty() || !options_.uses(Optimisation::kJoinOrder) || !shares_page(s->top, keys[0], {})) return;
  const PageKey& key = choose_page_key(keys);
  SlotSet ties = slots_read_by(following);
  ties.erase(key.order[0].slot);
  put_in_order(order_with_id(key), ties, s);
  ordered_pages_.try_emplace(s->top, key);
}

void MatchBuilder::match_page(QueryGraph* g, const std::vector<Hint>* hints, const std::vector<PageKey>& keys,
                              MatchDone* done, PlanStream* s) {
  const PageKey& key = choose_page_key(keys);
  SlotSet ties = slots_that_show(*g, builder_.following_clauses());
  // A sort lists all paths. So paths without an upper bound are searched after the sort if an earlier clause has the
  // key.
  int after_sort = INT_MAX;
  bool has_endless_paths = false, has_countless_paths = false;  // before the sort
  for (const GraphEdge& e : g->edges) {
    if (!is_long_path(e) || e.length.max) continue;
    if (e.clause > draft_.clause_of(key.order[0].slot)) {
      after_sort = std::min(after_sort, e.clause);
    } else {
      has_endless_paths = true;
      has_countless_paths |= estimates_.may_have_countless_paths(*g, e);
    }
  }
  if (has_endless_paths)
    advise_order(key, "The pattern has paths without an upper bound, which may be too many to sort");
  if (has_countless_paths) {
    constexpr double kAlwaysSampled = 1e9;  // samples may refute that, and rows are at stake however small the graph
    if (!estimates_.has_samples()) estimates_.add_cost_at_stake(*g, kAlwaysSampled);
    return match_steps(g, hints, {}, done, s);
  }
  const PlanNode* const outside = builder_.rows_of_page_outside();
  // The branches of a UNION share the page even if there is only one row outside.
  if (outside != nullptr &&
      (has_at_most_one_row(outside) ||
       shares_page(outside, key, SlotSet(outside->available.begin(), outside->available.end())))) {
    pages_outside_.try_emplace(outside, key);
    return match_steps(g, hints, {}, done, s);
  }
  filters(g, &done->predicates, s, false);
  if (key.holder != kNoSlot) {
    QueryGraph holder = first_part_of(*g, 0, [&](Slot node) { return node == key.holder; });
    match_steps(&holder, nullptr, {}, done, s);
  }
  const auto is_sorted = [&](const GraphEdge& e) { return e.clause < after_sort; };
  QueryGraph sorted =
      first_part_of(*g, static_cast<size_t>(std::ranges::count_if(g->edges, is_sorted)),
                    [&](Slot node) { return s->bound.contains(node) || draft_.clause_of(node) < after_sort; });
  const WantedOrder wanted{
      .keys = key.order, .rows = builder_.page_rows(), .of_page = true, .keeps_key = builder_.statement_writes()};
  const std::vector<OrderKey> order = order_with_id(key);
  ties.erase(order[0].slot);
  if (shares_page(s->top, key, s->bound)) {
    match_steps(&sorted, hints, wanted, done, s);
    put_in_order(order, ties, s);
  } else {
    std::erase_if(ties, [&](Slot slot) { return s->bound.contains(slot); });
    PlanStream inner{.bound = s->bound, .runs = s->runs * std::max(1.0, s->rows), .outer = s->top ? s->top : s->outer};
    match_steps(&sorted, hints, wanted, done, &inner);
    put_in_order(order, ties, &inner);
    apply(inner, inner.bound, s);
  }
  ordered_pages_.try_emplace(s->top, key);
  if (after_sort != INT_MAX) match_steps(g, nullptr, {}, done, s);
}

// Whether the matches of several rows have to be sorted together. They are sorted row by row if each row brings its own
// bound, or if the rows have an order that takes precedence: that of an ORDER BY, a procedure or an earlier key.
bool MatchBuilder::shares_page(const PlanNode* input, const PageKey& key, const SlotSet& bound) {
  if (has_at_most_one_row(input) || has_own_values(input, slots_of(key.bound, bound))) return false;
  bool is_limited = false;  // the LIMIT has ended the page of an earlier key
  for (const PlanNode* n = input; !has_at_most_one_row(n);
       n = n->op == PlanOp::kApply && has_at_most_one_row(n->left) ? n->right : n->left) {
    if (const auto earlier = ordered_pages_.find(n); earlier != ordered_pages_.end()) {
      if (is_limited || (key.is_unique && !earlier->second.is_unique)) return true;
      if (key.is_unique == earlier->second.is_unique) warn_of_rival(earlier->second, key);
      return false;
    }
    if (n->op == PlanOp::kSort || n->op == PlanOp::kTop || n->op == PlanOp::kProcedureCall) {
      advise_order(key, "The page keeps the order of an earlier ORDER BY or procedure");
      return false;
    }
    is_limited |= n->op == PlanOp::kLimit;
  }
  return true;
}

void MatchBuilder::order_page_outside(const PlanNode* input, std::span<Clause* const> following, PlanStream* s) {
  const auto page = pages_outside_.extract(input);
  if (page.empty()) return;
  std::vector<OrderKey> order;
  for (const OrderKey& part : page.mapped().order) {
    const std::optional<OrderKey> returned = returned_key(part, *s, input);
    if (!returned)
      return advise_order(page.mapped(), "The subquery has several runs or branches, and returns no such column");
    order.push_back(*returned);
  }
  put_in_order(std::move(order), slots_read_by(following), s);
  ordered_pages_.try_emplace(s->top, page.mapped());
}

void MatchBuilder::put_in_order(std::vector<OrderKey> keys, const SlotSet& ties, PlanStream* s) {
  const SlotSet bound = s->bound;
  for (const Slot slot : ties) {
    if (bound.contains(slot)) keys.push_back({.slot = slot});
  }
  const ProvidedOrder provided = provide_order(s->top, keys);
  if (provided.keys == keys.size() && provided.gave_up == kNoSlot) return;
  auto* projection = draft_.node<PlanProjection>();
  auto* sort = draft_.node<PlanSort>(provided.keys > 0 ? PlanOp::kPartialSort : PlanOp::kSort);
  for (const OrderKey& key : keys) {
    const Slot slot = key.access == nullptr ? key.slot : draft_.new_slot(SlotKind::kValue);
    if (key.access != nullptr) projection->items.push_back({slot, expression_of(key, draft_.arena())});
    sort->keys.push_back({slot});
    s->bound.insert(slot);
  }
  sort->on_demand = draft_.uses(Optimisation::kTopRows);
  sort->ordered_keys = provided.keys;
  sort->gave_up = provided.gave_up;
  if (!projection->items.empty()) draft_.push(s, projection, s->rows);
  draft_.push(s, sort, s->rows);
  s->bound = bound;
}

void MatchBuilder::advise_order(const PageKey& key, const std::string& reason) {
  std::vector<std::string> parts;
  for (const OrderKey& part : key.order) parts.push_back(to_text(*part.access));
  notifications_.push_back(page_warning(
      key, fmt::format("{0}, so the rows may not be in the order of `{1}`. A loop that continues after the greatest "
                       "value of each page can then miss rows. For such a loop, add ORDER BY {1} before the LIMIT.",
                       reason, fmt::join(parts, ", "))));
}

void MatchBuilder::warn_of_rival(const PageKey& chosen, const PageKey& rival) {
  advise_order(rival, fmt::format("The page has the order of `{}`, which suits a loop that continues by that key",
                                  to_text(*chosen.order[0].access)));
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
