#include "cypher/planner/join_order/page_key.h"

#include <algorithm>
#include <array>
#include <functional>

#include "cypher/plan/expression_traits.h"
#include "cypher/planner/join_order/key_use.h"
#include "cypher/planner/join_order/seek_conditions.h"
#include "cypher/semantic/analyzer.h"

namespace graft::cypher {
namespace {

class PageKeyFinder {
 public:
  PageKeyFinder(const QueryGraph& g, const SlotSet& bound, std::span<Clause* const> following, double page_rows,
                const CardinalityEstimator& estimates, PlanDraft* draft)
      : g_(g), bound_(bound), following_(following), page_rows_(page_rows), estimates_(estimates), draft_(*draft) {
    for (const GraphPredicate& p : g.predicates) {
      if (!all_bound(p.needs, bound)) predicates_.push_back(for_later_pages(p.expression));
    }
  }

  std::vector<PageKey> find() {
    for (Expr* predicate : predicates_) {
      consider(predicate, *predicate);
      for (const Expr* implied : implied_conditions(predicate, draft_.arena())) consider(implied, *predicate);
    }
    std::ranges::stable_sort(found_, {}, [](const PageKey& key) { return std::pair(key.kind, key.position.offset); });
    std::vector<PageKey> keys;
    for (PageKey& key : found_) {
      if (!keys.empty() && keys[0].kind == Kind::kUnique && key.kind == Kind::kLiteral) continue;
      const auto covers = [&](const PageKey& earlier) {
        const auto is_same = [&](const OrderKey& part) { return same_expression(part.access, key.order[0].access); };
        return (earlier.kind != Kind::kLiteral || key.kind == Kind::kLiteral) &&
               std::ranges::any_of(earlier.order, is_same);
      };
      if (std::ranges::none_of(keys, covers)) keys.push_back(std::move(key));
    }
    return keys;
  }

 private:
  using Kind = PageKey::Kind;

  // In `$last IS NULL OR n.seq > $last`, the first alternative only serves the first page.
  Expr* for_later_pages(Expr* predicate) const {
    if (predicate->kind != ExprKind::kOr) return predicate;
    std::vector<Expr*> alternatives = predicate->children;
    std::erase_if(alternatives, [&](const Expr* e) { return slots_of(e, g_.introduced).empty(); });
    if (alternatives.empty() || alternatives.size() == predicate->children.size()) return predicate;
    if (alternatives.size() == 1) return alternatives[0];
    Expr* rest = draft_.node<Expr>(*predicate);
    rest->children = std::move(alternatives);
    return rest;
  }

  void consider(const Expr* condition, const Expr& predicate) {
    // No seek can use `NOT n.k <= x`, which NaN passes too, but a loop relies on it as on `n.k > x`.
    const bool negated = condition->kind == ExprKind::kNot;
    if (negated) condition = condition->children[0];
    const bool less = is_one_of(condition, {ExprKind::kLess, ExprKind::kLessEqual});
    if (!less && !is_one_of(condition, {ExprKind::kGreater, ExprKind::kGreaterEqual})) return;
    const size_t greater = less == negated ? 0 : 1;
    // The alternatives of a keyset cursor imply only `>=` for its first key.
    const bool excludes_bound =
        predicate.kind == ExprKind::kOr || is_one_of(condition, {ExprKind::kLess, ExprKind::kGreater}) != negated;
    for (const size_t side : {greater, 1 - greater}) {
      OrderKey key{.descending = side != greater};
      if (!key.follow(*condition->children[side]) || key.access == nullptr || !g_.introduced.contains(key.slot))
        continue;
      const Expr* bound = condition->children[1 - side];
      const SlotSet holders = slots_of(bound, g_.introduced);
      const Slot holder = holders.empty() ? kNoSlot : *holders.begin();
      if (holders.size() > 1 || holder == key.slot || (holder != kNoSlot && !can_be_found_first(holder))) continue;
      if (may_pass_on(key, g_, following_))
        classify({.order = {key},
                  .bound = bound,
                  .holder = holder,
                  .position = predicate.position,
                  .excludes_bound = excludes_bound});
    }
  }

  void classify(PageKey found) {
    const OrderKey key = found.order[0];
    const bool varies = found.bound->kind != ExprKind::kLiteral;
    if (std::vector<OrderKey> unique = unique_order_from(key); !unique.empty() && !key.descending) {
      if (!varies && !found.excludes_bound && unique.size() == 1) return;
      found.kind = varies ? Kind::kUnique : Kind::kLiteral;
      found.order = std::move(unique);
    } else {
      const std::vector<const graph::IndexDefinition*> indexes = range_indexes_for(key);
      if (!can_be_cursor(*found.bound) || (unique.empty() && indexes.empty())) return;
      const auto has_few = [&](const graph::IndexDefinition* index) { return has_few_ties(*index, key); };
      found.kind = !key.descending && std::ranges::any_of(indexes, has_few) ? Kind::kFewTies : Kind::kUnordered;
    }
    found_.push_back(std::move(found));
  }

  // A loop cannot pass its position in a bound such as `datetime()`.
  static bool can_be_cursor(const Expr& e) {
    return e.kind == ExprKind::kParameter || e.kind == ExprKind::kVariable || e.query != nullptr ||
           std::ranges::any_of(e.children, [](const Expr* child) { return can_be_cursor(*child); });
  }

  // A small page may stand for a parameter, whose value is unknown.
  bool has_few_ties(const graph::IndexDefinition& index, const OrderKey& key) const {
    constexpr double kValuesOfPage = 4, kSmallPage = 64;
    const Statistics& statistics = estimates_.statistics();
    // The counts of a composite index say nothing about its earlier keys alone.
    const double values = key_names_of(index, draft_.catalog()).back() == key.access->name
                              ? static_cast<double>(statistics.index_distinct(index.id))
                              : estimates_.distinct_values(key.access).value_or(0);
    return kValuesOfPage * static_cast<double>(statistics.index_entries(index.id)) <=
           values * std::max(page_rows_, kSmallPage);
  }

  bool is_node(Slot slot) const { return std::ranges::count(g_.nodes, slot) > 0; }

  // A page has one bound, so its holder is a single node. Other comparisons between two nodes, as in
  // `a.mail = b.mail AND id(a) < id(b)`, only relate the nodes of one match.
  bool can_be_found_first(Slot holder) const {
    constexpr double kMostHolders = 4;  // allows for the error of the estimate
    const auto touches = [&](const GraphEdge& e) { return e.from == holder || e.to == holder; };
    return is_node(holder) && (std::ranges::none_of(g_.edges, touches) || has_property_equality(g_, holder)) &&
           estimates_.nodes_passing(g_, holder, bound_) <= kMostHolders;
  }

  std::vector<const graph::IndexDefinition*> indexes_of(Slot entity) const {
    if (is_node(entity))
      return graph::indexes_on(draft_.catalog(), graph::EntityKind::kNode, estimates_.labels_of(g_, entity));
    const auto edge = std::ranges::find(g_.edges, entity, &GraphEdge::slot);
    if (edge == g_.edges.end() || edge->kind != EdgeKind::kSimple || edge->types.size() != 1) return {};
    return graph::indexes_on(draft_.catalog(), graph::EntityKind::kRelationship, edge->types);
  }

  std::function<bool(const Expr*)> is_known_before(Slot entity) const {
    return [entity](const Expr* value) { return slots_of(value, {entity}).empty(); };
  }

  // The indexes that have the entities in the order of the key: their earlier keys have an equality.
  std::vector<const graph::IndexDefinition*> range_indexes_for(const OrderKey& key) const {
    std::vector<SeekCondition> conditions;
    conditions.reserve(predicates_.size());
    for (const Expr* e : predicates_) conditions.push_back({e});
    const auto is_constant = [&](const std::string& name) {
      SeekKey sought;
      return KeyConditions(conditions, key.slot, name, is_known_before(key.slot)).by_values(&sought) &&
             sought.kind == SeekKind::kEqual;
    };
    std::vector<const graph::IndexDefinition*> indexes = indexes_of(key.slot);
    std::erase_if(indexes, [&](const graph::IndexDefinition* index) {
      if (index->kind != graph::IndexKind::kRange || index->state != graph::IndexState::kOnline) return true;
      const std::vector<std::string> names = key_names_of(*index, draft_.catalog());
      const auto first = std::ranges::find(names, key.access->name);
      return key.access->kind != ExprKind::kProperty || first == names.end() ||
             !std::all_of(names.begin(), first, is_constant);
    });
    return indexes;
  }

  // The order that begins with the key and tells nearly all entities apart. Empty: no index leads to such an order.
  std::vector<OrderKey> unique_order_from(const OrderKey& key) const {
    if (key.access->kind != ExprKind::kProperty) return is_node(key.slot) ? std::vector{key} : std::vector<OrderKey>();
    const std::vector<const graph::IndexDefinition*> indexes = range_indexes_for(key);
    std::vector<OrderKey> longest;
    const auto keep_longer = [&](std::vector<OrderKey> order) {
      if (order.size() > longest.size()) longest = std::move(order);
    };
    for (const graph::IndexDefinition* index : indexes) keep_longer(order_in(*index, key));
    if (indexes.empty()) return longest;
    // The second key of a cursor may have an index of its own.
    for (const graph::IndexDefinition* index : indexes_of(key.slot)) {
      if (index->keys.size() != 1 || !estimates_.is_key(*index)) continue;
      const std::array names{key.access->name, key_names_of(*index, draft_.catalog())[0]};
      if (names[0] != names[1]) keep_longer(cursor_on(key, names));
    }
    return longest;
  }

  std::vector<OrderKey> order_in(const graph::IndexDefinition& index, const OrderKey& key) const {
    if (!estimates_.is_key(index)) return {};
    const std::vector<std::string> names = key_names_of(index, draft_.catalog());
    const std::span<const std::string> rest(std::ranges::find(names, key.access->name), names.end());
    if (std::vector<OrderKey> cursor = cursor_on(key, rest); !cursor.empty()) return cursor;
    // The counts of a composite index do not say whether its first key alone is unique.
    if (rest.size() > 1 && rest.size() == names.size() && estimates_.has_many_ties(key.access)) return {};
    return {key};
  }

  // The order of a keyset cursor on the first of these properties. Empty: the predicates have no such cursor.
  std::vector<OrderKey> cursor_on(const OrderKey& key, std::span<const std::string> names) const {
    const size_t keys =
        keyset_cursor(predicates_, key.slot, names, false, is_known_before(key.slot), draft_.arena()).size();
    std::vector<OrderKey> order;
    for (const std::string& name : names.first(keys)) {
      Expr* property = draft_.node<Expr>(*key.access);
      property->name = name;
      order.push_back({.slot = key.slot, .access = property});
    }
    return order;
  }

  const QueryGraph& g_;
  const SlotSet& bound_;
  const std::span<Clause* const> following_;
  const double page_rows_;
  const CardinalityEstimator& estimates_;
  PlanDraft& draft_;
  std::vector<Expr*> predicates_;
  std::vector<PageKey> found_;
};

}  // namespace

std::vector<PageKey> page_keys_of(const QueryGraph& g, const SlotSet& bound, std::span<Clause* const> following,
                                  double page_rows, const CardinalityEstimator& estimates, PlanDraft* draft) {
  return PageKeyFinder(g, bound, following, page_rows, estimates, draft).find();
}

}  // namespace graft::cypher
