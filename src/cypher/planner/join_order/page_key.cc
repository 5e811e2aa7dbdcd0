#include "cypher/planner/join_order/page_key.h"

#include <algorithm>

#include "cypher/plan/expression_traits.h"
#include "cypher/planner/join_order/seek_conditions.h"
#include "cypher/semantic/analyzer.h"

namespace graft::cypher {
namespace {

class PageKeyFinder {
 public:
  PageKeyFinder(const QueryGraph& g, const SlotSet& bound, const CardinalityEstimator& estimates, PlanDraft* draft)
      : g_(g), estimates_(estimates), draft_(*draft) {
    for (const GraphPredicate& p : g.predicates) {
      if (!all_bound(p.needs, bound)) predicates_.push_back(for_later_pages(p.expression));
    }
  }

  std::vector<PageKey> find() {
    for (Expr* predicate : predicates_) {
      consider(predicate, predicate->position);
      for (const Expr* implied : implied_conditions(predicate, draft_.arena())) consider(implied, predicate->position);
    }
    // A literal can be the bound of a loop only in a generated text, which has no other bound that varies.
    const auto is_literal = [](const PageKey& key) { return key.bound->kind == ExprKind::kLiteral; };
    if (!std::ranges::all_of(found_, is_literal)) std::erase_if(found_, is_literal);
    std::ranges::stable_sort(found_, {}, [](const PageKey& key) { return key.position.offset; });
    std::vector<PageKey> keys;
    for (PageKey& key : found_) {
      const auto has_key = [&](const PageKey& earlier) {
        return std::ranges::any_of(
            earlier.order, [&](const OrderKey& part) { return same_expression(part.access, key.order[0].access); });
      };
      if (std::ranges::none_of(keys, has_key)) keys.push_back(std::move(key));
    }
    return keys;
  }

 private:
  // In `$last IS NULL OR n.seq > $last`, the first alternative only serves the first page.
  Expr* for_later_pages(Expr* predicate) const {
    if (predicate->kind != ExprKind::kOr) return predicate;
    std::vector<Expr*> alternatives = predicate->children;
    std::erase_if(alternatives, [&](const Expr* e) { return slots_of(e, g_.introduced).empty(); });
    return alternatives.size() == 1 ? alternatives[0] : predicate;
  }

  void consider(const Expr* condition, Position position) {
    const bool less = is_one_of(condition, {ExprKind::kLess, ExprKind::kLessEqual});
    if (!less && !is_one_of(condition, {ExprKind::kGreater, ExprKind::kGreaterEqual})) return;
    OrderKey key;
    if (!key.follow(*condition->children[less ? 1 : 0]) || key.access == nullptr || !g_.introduced.contains(key.slot))
      return;
    const Expr* bound = condition->children[less ? 0 : 1];
    const SlotSet holders = slots_of(bound, g_.introduced);
    const Slot holder = holders.empty() ? kNoSlot : *holders.begin();
    if (holders.size() > 1 || holder == key.slot || (holder != kNoSlot && !can_be_found_first(holder))) return;
    std::vector<OrderKey> order = unique_order_from(key);
    const bool excludes_bound = order.size() > 1 || is_one_of(condition, {ExprKind::kLess, ExprKind::kGreater});
    if (!order.empty() && (bound->kind != ExprKind::kLiteral || excludes_bound))
      found_.push_back({std::move(order), bound, holder, position});
  }

  bool is_node(Slot slot) const { return std::ranges::count(g_.nodes, slot) > 0; }

  // Other comparisons between two nodes, such as `(a)--(b) WHERE a.id < b.id`, only relate the nodes of one match.
  bool can_be_found_first(Slot holder) const {
    const auto touches = [&](const GraphEdge& e) { return e.from == holder || e.to == holder; };
    return is_node(holder) && (std::ranges::none_of(g_.edges, touches) || has_property_equality(g_, holder));
  }

  std::vector<const graph::IndexDefinition*> indexes_of(Slot entity) const {
    if (is_node(entity))
      return graph::indexes_on(draft_.catalog(), graph::EntityKind::kNode, estimates_.labels_of(g_, entity));
    const auto edge = std::ranges::find(g_.edges, entity, &GraphEdge::slot);
    if (edge == g_.edges.end() || edge->kind != EdgeKind::kSimple || edge->types.size() != 1) return {};
    return graph::indexes_on(draft_.catalog(), graph::EntityKind::kRelationship, edge->types);
  }

  // The order that begins with the key and tells nearly all entities apart. Empty: no index has such an order.
  std::vector<OrderKey> unique_order_from(const OrderKey& key) const {
    if (key.access->kind != ExprKind::kProperty) return is_node(key.slot) ? std::vector{key} : std::vector<OrderKey>();
    std::vector<OrderKey> longest;
    for (const graph::IndexDefinition* index : indexes_of(key.slot)) {
      if (index->kind != graph::IndexKind::kRange || index->state != graph::IndexState::kOnline) continue;
      if (std::vector<OrderKey> order = order_in(*index, key); order.size() > longest.size())
        longest = std::move(order);
    }
    return longest;
  }

  std::vector<OrderKey> order_in(const graph::IndexDefinition& index, const OrderKey& key) const {
    const std::vector<std::string> names = key_names_of(index, draft_.catalog());
    const auto first = std::ranges::find(names, key.access->name);
    const auto is_known = [&](const Expr* value) { return slots_of(value, {key.slot}).empty(); };
    const auto is_constant = [&](const std::string& name) {
      std::vector<SeekCondition> conditions;
      conditions.reserve(predicates_.size());
      for (const Expr* e : predicates_) conditions.push_back({e});
      SeekKey sought;
      return KeyConditions(conditions, key.slot, name, is_known).by_values(&sought) && sought.kind == SeekKind::kEqual;
    };
    if (first == names.end() || !std::all_of(names.begin(), first, is_constant) || !estimates_.is_key(index)) return {};
    const std::span<const std::string> rest(first, names.end());
    const size_t cursor = keyset_cursor(predicates_, key.slot, rest, false, is_known, draft_.arena()).size();
    // The counts of a composite index do not say whether its first key alone is unique.
    if (cursor == 0 && rest.size() > 1 && first == names.begin() && estimates_.has_many_ties(key.access)) return {};
    std::vector<OrderKey> order = {key};
    for (size_t i = 1; i < cursor; ++i) {
      Expr* property = draft_.node<Expr>(*key.access);
      property->name = rest[i];
      order.push_back({.slot = key.slot, .access = property});
    }
    return order;
  }

  const QueryGraph& g_;
  const CardinalityEstimator& estimates_;
  PlanDraft& draft_;
  std::vector<Expr*> predicates_;
  std::vector<PageKey> found_;
};

}  // namespace

std::vector<PageKey> page_keys_of(const QueryGraph& g, const SlotSet& bound, const CardinalityEstimator& estimates,
                                  PlanDraft* draft) {
  return PageKeyFinder(g, bound, estimates, draft).find();
}

}  // namespace graft::cypher
