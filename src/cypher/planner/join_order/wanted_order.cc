#include "cypher/planner/join_order/wanted_order.h"

#include <cmath>
#include <iterator>
#include <optional>

#include "cypher/functions/registry.h"
#include "cypher/plan/graph_access.h"
#include "cypher/plan/operator_traits.h"
#include "cypher/planner/join_order/query_graph.h"
#include "cypher/semantic/analyzer.h"

namespace graft::cypher {
namespace {

constexpr double kUsualPage = 10;

const ProjectionClause* as_projection(const Clause* c) {
  return c->kind == ClauseKind::kWith || c->kind == ClauseKind::kReturn ? &c->as<ProjectionClause>() : nullptr;
}

bool is_id_call(const Expr& e) {
  return e.kind == ExprKind::kFunction && e.function != nullptr && e.function->name == "id";
}

bool has_aggregating_item(const ProjectionClause& c) {
  return std::ranges::any_of(c.items, [](const ProjectionItem& item) { return contains_aggregation(item.expression); });
}

bool forms_groups(const ProjectionClause& c) { return c.distinct || has_aggregating_item(c); }

double expected_count(const Expr* count) {
  if (count == nullptr) return 0;
  return count->kind == ExprKind::kLiteral && count->literal.is_number() ? count->literal.as_number() : kUsualPage;
}

// How many rows of the first clause are asked for, by its own LIMIT or a later one. 0: all.
double rows_asked_for(std::span<Clause* const> clauses) {
  double skipped = 0;
  for (const Clause* clause : clauses) {
    const ProjectionClause* c = as_projection(clause);
    if (c == nullptr || (clause != clauses[0] && (!c->order.empty() || forms_groups(*c)))) break;
    skipped += expected_count(c->skip);
    if (c->limit != nullptr) return skipped + expected_count(c->limit);
    if (c->where != nullptr) break;
  }
  return 0;
}

// A start in order lists the matches, and all partial ones if there is no match. Below an aggregation, longer patterns
// are counted or pruned instead, at a cost that the join order does not know.
bool may_list_all(const QueryGraph& g) {
  return g.edges.empty() || (g.edges.size() == 1 && g.edges[0].kind == EdgeKind::kSimple);
}

std::optional<OrderKey> key_of_lone_extreme(const ProjectionClause& c) {
  const int extreme = c.items.size() == 1 ? extreme_of(*c.items[0].expression) : 0;
  if (extreme == 0) return std::nullopt;
  const Expr& value = *c.items[0].expression->children[0];
  OrderKey key{.descending = extreme > 0};
  return value.kind == ExprKind::kProperty && key.follow(value) ? std::optional(key) : std::nullopt;
}

bool is_limited_to_one_row(const PlanNode& n) {
  const auto is_one = [](const Expr* count, const Expr* skip) {
    return skip == nullptr && count->kind == ExprKind::kLiteral && expected_count(count) == 1;
  };
  if (n.op == PlanOp::kTop) return is_one(n.as<PlanSort>().limit, n.as<PlanSort>().skip);
  return n.op == PlanOp::kLimit && is_one(n.as<PlanLimit>().count, n.as<PlanLimit>().skip);
}

}  // namespace

std::vector<std::string> OrderKey::path() const {
  std::vector<std::string> names;
  for (const Expr* e = access; e != nullptr && e->kind == ExprKind::kProperty; e = e->children[0])
    names.push_back(e->name);
  std::ranges::reverse(names);
  return names;
}

bool OrderKey::follow(const Expr& e) {
  const bool accesses = access == nullptr && (is_id_call(e) || e.kind == ExprKind::kProperty);
  if (accesses) access = &e;
  const Expr& variable = accesses ? *e.children[0] : e;
  slot = variable.slot;
  return variable.kind == ExprKind::kVariable;
}

Expr* expression_of(const OrderKey& key, Arena* arena) {
  if (key.access == nullptr) return variable_of(key.slot, arena);
  Expr* e = arena->make<Expr>(*key.access);
  const Expr* map = key.path().size() > 1 ? e->children[0] : nullptr;
  e->children = {expression_of({.slot = key.slot, .access = map}, arena)};
  return e;
}

ServedOrder order_of_seek(const PlanIndexSeek& seek, std::span<const OrderKey> keys) {
  ServedOrder out;
  if (seek.index_kind != graph::IndexKind::kRange) return out;  // other kinds may have to scan the label
  const auto pass_constants = [&] {
    while (out.index_keys < seek.keys.size() && seek.keys[out.index_keys].kind == SeekKind::kEqual) ++out.index_keys;
  };
  pass_constants();
  const auto is_list = [&](size_t key) { return key < seek.keys.size() && seek.keys[key].kind == SeekKind::kIn; };
  bool directed = false;
  for (const OrderKey& key : keys) {
    if (key.slot != seek.entity || key.path().size() != 1) break;
    const auto at = static_cast<size_t>(std::ranges::find(seek.properties, key.access->name, &Token::name) -
                                        seek.properties.begin());
    if (at == seek.properties.size()) break;
    if (!directed && at > out.index_keys && is_list(out.index_keys) &&
        std::ranges::count(seek.keys, SeekKind::kIn, &SeekKey::kind) == 1) {
      out.merges_list = true;
      ++out.index_keys;
      pass_constants();
    }
    if (at > out.index_keys || (out.merges_list && is_list(at))) break;
    if (at == out.index_keys) {  // an earlier one is the same in all rows that tie so far
      if (directed && key.descending != out.descending) break;
      directed = true;
      out.descending = key.descending;
      ++out.index_keys;
      pass_constants();
    }
    if (at < seek.keys.size() && seek.keys[at].kind == SeekKind::kEqual)
      out.equal_keys.push_back({at, out.index_keys, key.descending});
    ++out.keys;
  }
  return out;
}

ServedOrder order_of_node_scan(Slot node, std::span<const OrderKey> keys) {
  // Nodes themselves sort by their ids too.
  if (keys.empty() || keys[0].slot != node || (keys[0].access != nullptr && !is_id_call(*keys[0].access))) return {};
  return {.keys = 1, .descending = keys[0].descending};
}

int extreme_of(const Expr& aggregation) {
  if (aggregation.kind != ExprKind::kFunction || aggregation.function == nullptr) return 0;
  return aggregation.function->aggregate == AggregateKind::kMax   ? 1
         : aggregation.function->aggregate == AggregateKind::kMin ? -1
                                                                  : 0;
}

WantedOrder order_wanted_by(const QueryGraph& g, std::span<Clause* const> following) {
  WantedOrder out;
  std::vector<const ProjectionClause*> passed;
  SlotSet aliases;
  for (size_t i = 0; i < following.size(); ++i) {
    WorkMeter::steps(1);
    const ProjectionClause* c = as_projection(following[i]);
    if (c == nullptr) {
      const ClauseKind kind = following[i]->kind;
      if (kind != ClauseKind::kMatch && kind != ClauseKind::kUnwind && kind != ClauseKind::kCallSubquery) break;
      continue;
    }
    const std::optional<OrderKey> key_of_extreme = i == 0 && may_list_all(g) ? key_of_lone_extreme(*c) : std::nullopt;
    // For max(), a transaction would hold the end of the whole index, where the writers of all keys add their entries.
    if (key_of_extreme)
      return {.keys = {*key_of_extreme}, .rows = 1, .aggregated = true, .keeps_key = key_of_extreme->descending};
    passed.push_back(c);
    out.grouped |= forms_groups(*c);
    out.aggregated |= has_aggregating_item(*c);
    for (const ProjectionItem& item : c->items) {
      if (item.expression->kind != ExprKind::kVariable || item.expression->slot != item.slot) aliases.insert(item.slot);
    }
    if (passed.size() == i + 1 && !out.aggregated && c->limit == nullptr && c->skip == nullptr) {
      std::vector<Expr*> conjuncts;
      split_conjunction(c->where, &conjuncts);
      std::ranges::copy_if(conjuncts, std::back_inserter(out.later_filters),
                           [&](const Expr* e) { return slots_of(e, aliases).empty(); });
    }
    if (c->order.empty()) {
      if (i == 0 && c->distinct && c->limit != nullptr && !has_aggregating_item(*c)) {
        out.rows = kUsualPage;
        for (const ProjectionItem& item : c->items) out.distinct_items.push_back(item.expression);
      }
      if (c->limit != nullptr || c->skip != nullptr || (out.grouped && c->where != nullptr)) break;
      continue;
    }
    out.rows = rows_asked_for(following.subspan(i));
    if (out.rows <= 0) break;
    for (const SortItem& item : c->order) {
      OrderKey key{.descending = item.descending};
      if (!key.follow(*item.expression)) break;
      out.keys.push_back(key);
    }
    for (; !passed.empty(); passed.pop_back()) follow_items(passed.back()->items, &out.keys);
    out.more_keys = out.keys.size() < c->order.size();
    break;
  }
  return out;
}

double unsorted_page_rows(std::span<Clause* const> following, double outer) {
  const auto is_key = [](const ProjectionItem& item) { return !contains_aggregation(item.expression); };
  double before = 0;  // the rows that are read before the page
  for (const Clause* clause : following) {
    WorkMeter::steps(1);
    const ProjectionClause* c = as_projection(clause);
    if (c == nullptr) continue;
    const bool aggregates = !std::ranges::all_of(c->items, is_key);
    if (!c->order.empty() || (aggregates && std::ranges::none_of(c->items, is_key))) return 0;
    before += aggregates ? HUGE_VAL : expected_count(c->skip);  // groups come in the order of their first rows
    if (c->limit != nullptr) return before + expected_count(c->limit);
  }
  return outer > 0 ? before + outer : 0;
}

bool has_at_most_one_row(const PlanNode* plan) {
  for (const PlanNode* n = plan; n != nullptr; n = n->left) {
    WorkMeter::steps(1);
    if (is_limited_to_one_row(*n)) return true;
    switch (n->op) {
      case PlanOp::kArgument:
      case PlanOp::kNodeCountFromCountStore:
      case PlanOp::kRelationshipCountFromCountStore: return true;
      case PlanOp::kNodeByIdSeek: return !n->as<PlanIdSeek>().many;
      case PlanOp::kNodeIndexSeek: return n->as<PlanIndexSeek>().unique && asks_for_one_key(n->as<PlanIndexSeek>());
      case PlanOp::kEagerAggregation: return n->as<PlanAggregation>().grouping.empty();
      case PlanOp::kMemoize: break;  // it has the rows of its left side
      default:
        if (n->op == PlanOp::kApply ? !has_at_most_one_row(n->right) : !has_trait(*n, OperatorTraits::kNoRepeat))
          return false;
    }
  }
  return true;
}

}  // namespace graft::cypher
