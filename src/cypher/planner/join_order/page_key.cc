#include "cypher/planner/join_order/page_key.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <tuple>

#include "cypher/functions/registry.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/planner/join_order/key_use.h"
#include "cypher/planner/join_order/seek_conditions.h"
#include "cypher/semantic/analyzer.h"
#include "graph/search/computed_keys.h"

namespace graft::cypher {
namespace {

// The property, id() or elementId() of a variable that the expression reads.
std::optional<OrderKey> key_read_by(const Expr& e) {
  const bool is_id = e.function != nullptr && (e.function->name == "id" || e.function->name == "elementId");
  if ((!is_id && e.kind != ExprKind::kProperty) || e.children[0]->kind != ExprKind::kVariable) return std::nullopt;
  return OrderKey{.slot = e.children[0]->slot, .access = &e};
}

// The same, or a key inside such a property.
std::optional<OrderKey> page_key_read_by(const Expr& e) {
  const Expr* property = &e;
  while (property->kind == ExprKind::kProperty && property->children[0]->kind == ExprKind::kProperty)
    property = property->children[0];
  std::optional<OrderKey> key = key_read_by(*property);
  if (key) key->access = &e;
  return key;
}

bool is_inner(const OrderKey& key) { return key.path().size() > 1; }
bool is_id(const OrderKey& key) { return key.access->kind != ExprKind::kProperty; }

bool has_part(const std::vector<OrderKey>& order, const OrderKey& key) {
  return std::ranges::any_of(order, [&](const OrderKey& part) { return same_expression(part.access, key.access); });
}

// Appends the keys of the entity that the expression reads, and that are not listed yet.
void add_keys_of(Slot entity, const Expr& e, std::vector<OrderKey>* keys) {
  WorkMeter::steps(keys->size());
  const std::optional<OrderKey> key = key_read_by(e);
  if (key && key->slot == entity && !has_part(*keys, *key)) keys->push_back(*key);
  for (const Expr* child : e.children) {
    if (child != nullptr) add_keys_of(entity, *child, keys);
  }
}

class PageKeyFinder {
 public:
  PageKeyFinder(const QueryGraph& g, const SlotSet& bound, std::span<Clause* const> following,
                const CardinalityEstimator& estimates, PlanDraft* draft)
      : g_(g), bound_(bound), following_(following), estimates_(estimates), draft_(*draft) {
    for (const GraphPredicate& p : g.predicates) {
      if (!all_bound(p.needs, bound)) predicates_.push_back(for_later_pages(p.expression));
    }
  }

  std::vector<PageKey> find() {
    for (Expr* predicate : predicates_) {
      consider(predicate, *predicate);
      for (const Expr* implied : implied_conditions(predicate, draft_.arena())) consider(implied, *predicate);
    }
    std::ranges::stable_sort(found_, {}, [](const PageKey& key) {
      return std::tuple(key.is_borrowed(), !key.is_unique, key.position.offset);
    });
    std::vector<PageKey> keys;
    for (PageKey& key : found_) {
      const auto covers = [&](const PageKey& earlier) { return has_part(earlier.order, key.order[0]); };
      if (std::ranges::none_of(keys, covers)) keys.push_back(std::move(key));
    }
    return keys;
  }

 private:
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
    const std::optional<OrderKey> key = page_key_read_by(*condition->children[greater]);
    if (!key || !g_.introduced.contains(key->slot)) return;
    const Indexes indexes = indexes_of(*key);
    if (!is_id(*key) && !is_indexed(*key, indexes)) return;
    const Expr* bound = condition->children[1 - greater];
    const SlotSet holders = slots_of(bound, g_.introduced);
    const Slot holder = holders.empty() ? kNoSlot : *holders.begin();
    if (holders.size() > 1 || holder == key->slot || (holder != kNoSlot && !can_be_found_first(holder))) return;
    if (!may_pass_on(*key, g_, following_)) return;
    PageKey found{.order = cursor_from(*key), .bound = bound, .holder = holder, .position = predicate.position};
    const auto has_index = [&](const auto& is_wanted) {
      return std::ranges::any_of(indexes.list, [&](const graph::IndexDefinition* index) {
        return is_wanted(*index) && tells_apart(found.order, *index);
      });
    };
    found.indexed_under = indexes.labels;
    found.is_unique = std::ranges::any_of(found.order, is_id) ||
                      (!found.is_borrowed() && has_index(std::mem_fn(&graph::IndexDefinition::unique)));
    // The alternatives of a keyset cursor imply only `>=` for its first key.
    const bool excludes_bound =
        predicate.kind == ExprKind::kOr || is_one_of(condition, {ExprKind::kLess, ExprKind::kGreater}) != negated;
    found.skips_ties = excludes_bound && !found.is_unique &&
                       !has_index([&](const graph::IndexDefinition& index) { return estimates_.is_key(index); });
    found_.push_back(std::move(found));
  }

  bool is_node(Slot slot) const { return std::ranges::count(g_.nodes, slot) > 0; }
  bool is_end(Slot node) const {
    return std::ranges::any_of(g_.edges, [&](const GraphEdge& e) { return e.from == node || e.to == node; });
  }

  // A node that stores a loop's position is singled out by a value, or stands apart from the pattern. Other comparisons
  // between two nodes, as in `a.mail = b.mail AND id(a) < id(b)`, only relate the nodes of one match.
  bool can_be_found_first(Slot holder) const {
    bool is_tied = is_end(holder);
    for (const Expr* e : predicates_) {
      const SlotSet entities = slots_of(e, g_.introduced);
      if (e->kind != ExprKind::kEqual || !entities.contains(holder)) continue;
      if (entities.size() == 1) return is_node(holder);
      is_tied = true;
    }
    return is_node(holder) && !is_tied;
  }

  struct Indexes {
    std::vector<const graph::IndexDefinition*> list;
    IndexedUnder labels = IndexedUnder::kWrittenLabels;
  };

  // For the end of a relationship, or a variable that a WITH passes on, the text often omits the label that has the
  // index. Only statistics could tell that label, so the indexes of all labels count, as they do for a computed label.
  Indexes indexes_of(const OrderKey& key) const {
    using enum graph::EntityKind;
    if (is_id(key)) return {};
    const Slot entity = key.slot;
    const auto edge = std::ranges::find(g_.edges, entity, &GraphEdge::slot);
    if (edge != g_.edges.end()) {
      if (edge->kind != EdgeKind::kSimple) return {};
      return {graph::indexes_on(draft_.catalog(), kRelationship, edge->types)};
    }
    std::vector<std::string> labels;
    bool has_computed_label = false;
    for (const Expr* e : predicates_) {
      if (e->kind != ExprKind::kHasLabels || e->children[0]->kind != ExprKind::kVariable ||
          e->children[0]->slot != entity)
        continue;
      plain_alternatives(e->labels, &labels);
      has_computed_label |= !has_static_names(e->labels);
    }
    const SlotKind kind = draft_.plan().slots[entity].kind;
    if (kind != SlotKind::kNode && kind != SlotKind::kRelationship) return {};
    const graph::EntityKind entities = kind == SlotKind::kNode ? kNode : kRelationship;
    const std::vector<const graph::IndexDefinition*> own = graph::indexes_on(draft_.catalog(), entities, labels);
    const bool has_key = std::ranges::any_of(own, [&](const auto* index) { return holds(*index, key); });
    if (!has_computed_label && (has_key || (is_node(entity) && !is_end(entity)))) return {own};
    Indexes all{.labels = has_computed_label || labels.empty() ? IndexedUnder::kAnyLabel : IndexedUnder::kOtherLabel};
    WorkMeter::steps(draft_.catalog().indexes().size());
    for (const graph::IndexDefinition& index : draft_.catalog().indexes()) {
      if (index.entity == entities) all.list.push_back(&index);
    }
    return all;
  }

  std::function<bool(const Expr*)> is_known_before(Slot entity) const {
    return [entity](const Expr* value) { return slots_of(value, {entity}).empty(); };
  }

  bool is_indexed(const OrderKey& key, const Indexes& indexes) const {
    return std::ranges::any_of(indexes.list, [&](const graph::IndexDefinition* index) {
      return index->state == graph::IndexState::kOnline && holds(*index, key);
    });
  }

  bool holds(const graph::IndexDefinition& index, const OrderKey& key) const {
    std::vector<std::string> names = key_names_of(index, draft_.catalog());
    if (!is_inner(key)) return index.kind == graph::IndexKind::kRange && std::ranges::contains(names, key.access->name);
    names.append_range(graph::inner_path_of(index));
    return index.kind == graph::IndexKind::kInnerKey && names == key.path();
  }

  // Whether matches that tie in the order have the same values in the index, and the order has one of those values.
  bool tells_apart(const std::vector<OrderKey>& order, const graph::IndexDefinition& index) const {
    if (is_inner(order[0])) return holds(index, order[0]);
    std::vector<SeekCondition> conditions;
    conditions.reserve(predicates_.size());
    for (const Expr* e : predicates_) conditions.push_back({e});
    const Slot entity = order[0].slot;
    const auto is_ordered = [&](const std::string& name) {
      return std::ranges::any_of(order,
                                 [&](const OrderKey& part) { return !is_id(part) && part.access->name == name; });
    };
    const auto is_decided = [&](const std::string& name) {
      SeekKey sought;
      return is_ordered(name) || (KeyConditions(conditions, entity, name, is_known_before(entity)).by_values(&sought) &&
                                  sought.kind == SeekKind::kEqual);
    };
    const std::vector<std::string> names = key_names_of(index, draft_.catalog());
    return index.kind == graph::IndexKind::kRange && std::ranges::any_of(names, is_ordered) &&
           std::ranges::all_of(names, is_decided);
  }

  // The key, and the further parts of a keyset cursor that begins with it.
  std::vector<OrderKey> cursor_from(const OrderKey& key) const {
    std::vector<OrderKey> parts = {key};
    if (is_id(key) || is_inner(key)) return parts;
    for (const Expr* predicate : predicates_) {
      std::vector<OrderKey> read;
      add_keys_of(key.slot, *predicate, &read);
      if (has_part(read, key)) add_keys_of(key.slot, *predicate, &parts);
    }
    const auto id = std::ranges::find_if(parts, is_id);
    std::vector<std::string> names;
    for (auto part = parts.begin(); part != id; ++part) names.push_back(part->access->name);
    const size_t properties = std::max<size_t>(
        1, keyset_cursor(predicates_, key.slot, names, false, is_known_before(key.slot), draft_.arena()).size());
    parts.resize(properties == names.size() && id != parts.end() ? properties + 1 : properties);
    return parts;
  }

  const QueryGraph& g_;
  const SlotSet& bound_;
  const std::span<Clause* const> following_;
  const CardinalityEstimator& estimates_;
  PlanDraft& draft_;
  std::vector<Expr*> predicates_;
  std::vector<PageKey> found_;
};

}  // namespace

std::vector<PageKey> page_keys_of(const QueryGraph& g, const SlotSet& bound, std::span<Clause* const> following,
                                  const CardinalityEstimator& estimates, PlanDraft* draft) {
  return PageKeyFinder(g, bound, following, estimates, draft).find();
}

}  // namespace graft::cypher
