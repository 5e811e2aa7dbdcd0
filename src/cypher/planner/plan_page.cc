// A MATCH or a WHERE before a LIMIT without ORDER BY. If it has a page key (join_order/page_key.h), it is planned as if
// it had an ORDER BY on that key and on the ids of its entities, whatever that costs.

#include <algorithm>
#include <climits>
#include <map>
#include <optional>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cypher/functions/registry.h"
#include "cypher/plan/describe.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/plan/path_search.h"
#include "cypher/plan/plan_slots.h"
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
    for (const SlotExpr& item : rows->as<PlanProjection>().items) {
      if (slots.erase(item.slot) > 0) slots.merge(slots_of(item.expression, input));
    }
  }
  if (rows->left == nullptr) return !slots.empty();
  return has_at_most_one_row(rows->left) && !std::ranges::includes(rows->left->available, slots);
}

// The argument of the collect() that the list comes from, or null.
Expr* collected_in(const Expr* list, const PlanNode* n) {
  for (; n != nullptr && list->kind == ExprKind::kVariable; n = n->left) {
    if (n->op != PlanOp::kProjection && n->op != PlanOp::kEagerAggregation) continue;
    const std::vector<SlotExpr>& items =
        n->op == PlanOp::kProjection ? n->as<PlanProjection>().items : n->as<PlanAggregation>().aggregations;
    WorkMeter::steps(items.size());
    if (const auto item = std::ranges::find(items, list->slot, &SlotExpr::slot); item != items.end())
      list = item->expression;
  }
  return list->function != nullptr && list->function->name == "collect" ? list->children[0] : nullptr;
}

// Restates columns of the plan in terms of the entities that they are computed from, with one origin for each branch of
// a UNION. An origin that is computed in another way loses its slot.
void follow_to_origins(const PlanNode* top, const PlanNode* input, std::vector<OrderKey>* origins) {
  const auto follow = [&](const std::vector<SlotExpr>& items) {
    for (OrderKey& origin : *origins) {
      WorkMeter::steps(items.size());
      const auto item = std::ranges::find(items, origin.slot, &SlotExpr::slot);
      if (item != items.end() && !origin.follow(*item->expression)) origin = {};
    }
  };
  for (const PlanNode* n = top; n != nullptr && n != input; n = n->left) {
    if (n->op == PlanOp::kProjection) follow(n->as<PlanProjection>().items);
    if (n->op == PlanOp::kDistinct) follow(n->as<PlanDistinct>().grouping);
    if (n->op == PlanOp::kEagerAggregation) follow(n->as<PlanAggregation>().grouping);
    if (n->op == PlanOp::kUnwind) {
      const auto* unwind = &n->as<PlanUnwind>();
      if (Expr* item = collected_in(unwind->list, n->left)) follow({{unwind->slot, item}});
    }
    if (n->op == PlanOp::kFallback) continue;  // both sides have the same slots
    if (n->op != PlanOp::kUnion) {
      follow_to_origins(n->right, input, origins);
      continue;
    }
    const auto* both = &n->as<PlanUnion>();
    std::vector<OrderKey> right;
    for (OrderKey& origin : *origins) {
      const auto place = std::ranges::find(both->slots, origin.slot) - both->slots.begin();
      if (place == std::ssize(both->slots)) continue;
      right.push_back({.slot = both->right_slots[place], .access = origin.access});
      origin.slot = both->left_slots[place];
    }
    follow_to_origins(n->right, input, &right);
    for (const OrderKey& other : right) {
      const auto is_same = [&](const OrderKey& key) { return key.slot == other.slot && key.access == other.access; };
      if (std::ranges::none_of(*origins, is_same)) origins->push_back(other);
    }
  }
}

// What each column is computed from. A column has several origins if it comes from the branches of a UNION.
using Origins = std::map<Slot, std::vector<OrderKey>>;

Origins origins_of(const PlanStream& s, const PlanNode* input) {
  Origins origins;
  for (const Slot column : s.bound) follow_to_origins(s.top, input, &(origins[column] = {{.slot = column}}));
  return origins;
}

bool has_same_access(const OrderKey& a, const OrderKey& b) {
  if (a.access == nullptr || b.access == nullptr) return a.access == b.access;
  return a.access->name == b.access->name && a.path() == b.path();
}

// The key in terms of the column, if that holds the key or its entity.
std::optional<OrderKey> as_column(const OrderKey& key, Slot column, const OrderKey& origin) {
  if (origin.slot != key.slot) return std::nullopt;
  if (origin.access == nullptr) return OrderKey{.slot = column, .access = key.access};
  if (origin.access->kind != key.access->kind || !has_same_access(origin, key)) return std::nullopt;
  return OrderKey{.slot = column};
}

// One part of the first key, in terms of a column that holds that part of some key in each branch.
std::optional<OrderKey> returned_part(const std::vector<PageKey>& keys, size_t part, const Origins& columns) {
  for (const auto& [column, origins] : columns) {
    const std::optional<OrderKey> returned = as_column(keys[0].order[part], column, origins[0]);
    if (!returned) continue;
    const auto has_key = [&](const OrderKey& origin) {
      return std::ranges::any_of(keys, [&](const PageKey& key) {
        const auto own = part < key.order.size() ? as_column(key.order[part], column, origin) : std::nullopt;
        return own && has_same_access(*own, *returned);
      });
    };
    if (std::ranges::all_of(origins, has_key)) return returned;
  }
  return std::nullopt;
}

// Whether the clauses may return or store the key. A computed column counts too, because it may contain the key.
bool may_pass_on_column(const OrderKey& key, const Origins& columns, std::span<Clause* const> following,
                        const std::vector<SlotInfo>& slots) {
  return std::ranges::any_of(columns, [&](const auto& entry) {
    const auto& [column, origins] = entry;
    const OrderKey& origin = origins[0];
    if (const std::optional<OrderKey> own = as_column(key, column, origin)) return may_pass_on(*own, {}, following);
    const bool is_unrelated = origin.slot != kNoSlot && origins.size() == 1 &&
                              (origin.access != nullptr || slots[origin.slot].kind == SlotKind::kNode);
    return !is_unrelated && may_pass_on({.slot = column}, {}, following);
  });
}

// The condition, with each column replaced by its first origin. Only for finding page keys; it is never evaluated.
Expr* in_terms_of_origins(Expr* e, const Origins& columns, Arena* arena) {
  if (e == nullptr) return nullptr;
  WorkMeter::steps(1);
  if (e->kind == ExprKind::kVariable) {
    const auto column = columns.find(e->slot);
    return column == columns.end() || column->second[0].slot == kNoSlot ? e : expression_of(column->second[0], arena);
  }
  Expr* copy = arena->make<Expr>(*e);
  for (Expr*& child : copy->children) child = in_terms_of_origins(child, columns, arena);
  return copy;
}

const PlanNode* input_that_gives_order(const PlanNode& n) {
  if (n.op == PlanOp::kNodeHashJoin || n.op == PlanOp::kValueHashJoin)
    return n.as<PlanHashJoin>().keeps_left_order ? n.left : n.right;
  return n.op == PlanOp::kApply && has_at_most_one_row(n.left) ? n.right : n.left;
}

// Finds the operators whose order a page has to keep.
struct ChosenOrders {
  // An ORDER BY that only picks one row leaves no order to keep. But a bound on a key with ties is more often a filter
  // than a loop, and a sort would have to pick all such rows first.
  bool is_for_unique_key;

  // A subquery, a UNION and an unwound list can pass on the order of other operators. `n` is part of the plan `top`.
  bool may_come_from(const PlanNode& n, const PlanNode* top) const {
    if (n.op == PlanOp::kApply && !has_at_most_one_row(n.left)) return !picks_one_row(n.right) && any_in(n.right);
    return n.op == PlanOp::kUnion || n.op == PlanOp::kUnwind ? any_in(top) : chooses_order(n);
  }

  bool picks_one_row(const PlanNode* n) const { return is_for_unique_key && has_at_most_one_row(n); }

  bool chooses_order(const PlanNode& n) const {
    if (n.op == PlanOp::kSort || n.op == PlanOp::kTop) return !picks_one_row(&n);
    return n.op == PlanOp::kProcedureCall || n.op == PlanOp::kUse;
  }

  bool any_in(const Expr* e) const {
    return e != nullptr && ((e->kind == ExprKind::kCollectSubquery && any_in(e->plan)) ||
                            std::ranges::any_of(e->children, [this](const Expr* child) { return any_in(child); }));
  }

  bool any_in(const PlanNode* n) const {
    bool found = false;
    for (; n != nullptr && !found; n = n->left) {
      WorkMeter::steps(1);
      found = chooses_order(*n) || (n->op != PlanOp::kFallback && any_in(n->right));
      each_expression(*n, [&](const Expr* e) { found = found || any_in(e); });
    }
    return found;
  }
};

bool lists_endless_paths(const PlanNode* n) {
  for (; n != nullptr; n = n->left) {
    const auto* search = n->op == PlanOp::kPathSearch ? &n->as<PlanPathSearch>() : nullptr;
    if (search != nullptr && search->selection.kind == PathSelection::kAll &&
        search->pattern.max_length() == kUnbounded)
      return true;
    if (lists_endless_paths(n->right)) return true;
  }
  return false;
}

constexpr const char* kEndlessPaths = "The pattern has paths without an upper bound, which may be too many to sort";

// Entities sort by their ids.
std::vector<OrderKey> order_with_id(std::vector<OrderKey> order) {
  const Expr* last = order.back().access;
  if (last != nullptr && last->kind == ExprKind::kProperty) order.push_back({.slot = order.back().slot});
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
  if (keys.size() == 1) return keys[0];
  const bool may_be_unindexed = keys[0].indexed_under != IndexedUnder::kWrittenLabels;
  if (keys[1].is_unique == keys[0].is_unique || may_be_unindexed) warn_of_rival(keys[0], keys[1]);
  else if (keys.back().is_borrowed()) warn_of_rival(keys[0], keys.back());  // it may be as unique as the first
  return keys[0];
}

void MatchBuilder::order_filtered_page(Expr* where, std::span<Clause* const> following, PlanStream* s) {
  const SlotSet read = slots_of(where, s->bound);
  if (read.empty() || has_at_most_one_row(s->top) || !options_.uses(Optimisation::kJoinOrder)) return;
  const Origins columns = origins_of(*s, nullptr);
  const auto column_for = [&](const OrderKey& part) -> std::optional<OrderKey> {
    for (const Slot column : read) {
      if (const auto found = as_column(part, column, columns.at(column)[0])) return found;
    }
    return std::nullopt;
  };
  QueryGraph g;  // a pattern without edges, so that page_keys_of() can judge the condition
  collect_slots(where, &g.introduced);
  for (const Slot slot : g.introduced) {  // a node of the coming MATCH may hold the loop's position
    if (!read.contains(slot) && draft_.plan().slots[slot].kind == SlotKind::kNode) g.nodes.push_back(slot);
  }
  where = in_terms_of_origins(where, columns, draft_.arena());
  collect_slots(where, &g.introduced);
  std::erase_if(g.introduced, [&](Slot slot) {
    const SlotKind kind = draft_.plan().slots[slot].kind;
    return kind != SlotKind::kNode && kind != SlotKind::kRelationship;
  });
  std::vector<Expr*> conditions;
  split_conjunction(where, &conditions);
  for (Expr* condition : conditions) g.predicates.push_back({condition, slots_of(condition, g.introduced)});
  std::vector<PageKey> keys = page_keys_of(g, {}, {}, estimates_, &draft_);
  std::erase_if(keys, [&](const PageKey& key) {
    return !column_for(key.order[0]) || !may_pass_on_column(key.order[0], columns, following, draft_.plan().slots);
  });
  if (keys.empty() || !shares_page(s->top, keys[0], {})) return;
  const PageKey& key = choose_page_key(keys);
  if (lists_endless_paths(s->top)) return advise_order(key, kEndlessPaths);
  std::vector<OrderKey> order;
  for (const OrderKey& part : key.order) {
    if (const std::optional<OrderKey> column = column_for(part)) order.push_back(*column);
  }
  SlotSet ties = slots_read_by(following);
  ties.erase(order.back().slot);
  put_in_order(order_with_id(std::move(order)), ties, s);
  ordered_pages_.try_emplace(s->top, key);
}

void MatchBuilder::match_page(QueryGraph* g, const std::vector<Hint>* hints, const std::vector<PageKey>& keys,
                              MatchDone* done, PlanStream* s) {
  const PageKey& key = choose_page_key(keys);
  SlotSet ties = slots_that_show(*g, builder_.following_clauses());
  // A sort lists all paths. So paths without an upper bound are searched after the sort if an earlier clause has the
  // key. A selector that counts its paths leaves a finite number, which is worth sorting for a unique key.
  int after_sort = INT_MAX;
  bool has_endless_paths = false, has_countless_paths = false;  // before the sort
  for (const GraphEdge& e : g->edges) {
    if (!is_long_path(e) || e.length.max) continue;
    if (e.clause > draft_.clause_of(key.order[0].slot)) {
      after_sort = std::min(after_sort, e.clause);
    } else if (!key.is_unique || e.kind != EdgeKind::kSelected || selects_groups(*e.path)) {
      has_endless_paths = true;
      has_countless_paths |= estimates_.may_have_countless_paths(*g, e);
    }
  }
  if (has_endless_paths) advise_order(key, kEndlessPaths);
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
    pages_outside_[outside].push_back(key);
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
  const WantedOrder wanted{.keys = key.order,
                           .rows = builder_.page_rows(),
                           .of_page = true,
                           .keeps_key = builder_.statement_writes(),
                           .ties = ties};
  const std::vector<OrderKey> order = order_with_id(key.order);
  ties.erase(order[0].slot);
  if (shares_page(s->top, key, s->bound)) {
    match_steps(&sorted, hints, wanted, done, s);
    put_in_order(order, ties, s, !is_one_step(sorted));
  } else {
    std::erase_if(ties, [&](Slot slot) { return s->bound.contains(slot); });
    PlanStream inner{.bound = s->bound, .runs = s->runs * std::max(1.0, s->rows), .outer = s->top ? s->top : s->outer};
    match_steps(&sorted, hints, wanted, done, &inner);
    put_in_order(order, ties, &inner, !is_one_step(sorted));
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
  for (const PlanNode* n = input; !has_at_most_one_row(n); n = input_that_gives_order(*n)) {
    if (const auto earlier = ordered_pages_.find(n); earlier != ordered_pages_.end()) {
      if (is_limited || (key.is_unique && !earlier->second.is_unique)) return true;
      if (key.is_unique == earlier->second.is_unique) warn_of_rival(earlier->second, key);
      return false;
    }
    if (ChosenOrders{key.is_unique}.may_come_from(*n, input)) {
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
  const PageKey& key = page.mapped()[0];
  const Origins columns = origins_of(*s, input);
  if (!may_pass_on_column(key.order[0], columns, following, draft_.plan().slots)) return;
  std::vector<OrderKey> order;
  for (size_t part = 0; part < key.order.size(); ++part) {
    const std::optional<OrderKey> returned = returned_part(page.mapped(), part, columns);
    if (!returned) return advise_order(key, "The subquery has several runs or branches, and not all return such a key");
    order.push_back(*returned);
  }
  const bool is_union = columns.at(order[0].slot).size() > 1;
  if (is_union && lists_endless_paths(s->top)) return advise_order(key, kEndlessPaths);
  put_in_order(std::move(order), slots_read_by(following), s);
  ordered_pages_.try_emplace(s->top, key);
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
