// Which indexes can find a node or relationship of a pattern, and by which of its predicates.

#include <algorithm>
#include <cmath>

#include "cypher/plan/repeatable.h"
#include "cypher/planner/join_order/access_paths.h"
#include "graph/search/computed_keys.h"
#include "graph/search/search_terms.h"

namespace graft::cypher {

bool value_known(const Expr* value, Slot entity, const QueryGraph& g, const MatchState& state) {
  SlotSet all;
  collect_slots(value, &all);
  return std::all_of(all.begin(), all.end(), [&](Slot s) {
    return s != entity && (state.bound.contains(s) || (!state.alone && !g.introduced.contains(s)));
  });
}

// The rows of a seek by a sample. leaf.rows: by the index's counts, which know only the average value.
double AccessPaths::sampled_rows(const QueryGraph& g, const LeafChoice& leaf) const {
  const graph::IndexDefinition& index = *leaf.index;
  const SeekKind last = leaf.keys.back().kind;
  const bool by_values = last == SeekKind::kEqual || last == SeekKind::kIn;
  if (last == SeekKind::kExists && leaf.keys.size() == 1) return leaf.rows;
  if (by_values && leaf.keys.size() == index.keys.size() && estimates_.is_key(index)) return leaf.rows;
  std::vector<Expr*> solved;
  solved.reserve(leaf.solved.size());
  for (int p : leaf.solved) solved.push_back(g.predicates[static_cast<size_t>(p)].expression);
  for (int p : leaf.narrowed_by) solved.push_back(g.predicates[static_cast<size_t>(p)].expression);
  const std::optional<double> share = estimates_.sampled_selectivity(solved);
  if (!share) return leaf.rows;
  const uint32_t token = index.labels_or_types[0];
  const bool nodes = index.entity == graph::EntityKind::kNode;
  const double rows =
      *share * static_cast<double>(nodes ? statistics_.node_count(token) : statistics_.relationship_count(token));
  const bool counted = last == SeekKind::kEqual && index.keys.size() == 1 && !graph::has_computed_keys(index.kind);
  const bool never_met = !counted && *share * kSampledEntities < 1;  // then the sample gives only an upper bound
  return never_met ? std::min(rows, leaf.rows) : rows;
}

std::vector<SeekCondition> AccessPaths::conditions_of(const QueryGraph& g, const MatchState& state) const {
  std::vector<SeekCondition> out;
  for (size_t i = 0; i < g.predicates.size(); ++i) {
    if (state.predicate_done[i]) continue;
    Expr* e = g.predicates[i].expression;
    out.push_back({e, static_cast<int>(i)});
    const auto [known, fresh] = implied_.try_emplace(e);
    if (fresh) known->second = implied_conditions(e, arena_);
    for (const Expr* implied : known->second) out.push_back({implied, static_cast<int>(i), true});
  }
  if (g.relevant_if != nullptr) out.push_back({g.relevant_if, -1, true});
  return out;
}

double AccessPaths::indexed_share(const graph::IndexDefinition& index) const {
  const uint32_t token = index.labels_or_types[0];
  const uint64_t all =
      index.entity == graph::EntityKind::kNode ? statistics_.node_count(token) : statistics_.relationship_count(token);
  return all == 0 ? 1 : static_cast<double>(statistics_.index_entries(index.id)) / static_cast<double>(all);
}

// The best use that the index can make of the conditions on one of its keys.
bool AccessPaths::seek_key(const graph::IndexDefinition& index, KeyConditions* conditions, SeekKey* out) const {
  if (index.kind == graph::IndexKind::kRange)
    return conditions->by_values(out) || conditions->by_bounds(out) || conditions->by_existence(out);
  // For a value of another type than the index holds, the seek scans the label. An empty index suggests such values,
  // and a range index serves them all.
  const auto serves_all = [&](const graph::IndexDefinition* other) {
    return other->kind == graph::IndexKind::kRange && other->state == graph::IndexState::kOnline &&
           other->keys == index.keys;
  };
  const bool holds_values = indexed_share(index) > 0 &&
                            std::ranges::none_of(catalog_.indexes_on(index.entity, index.labels_or_types), serves_all);
  if (holds_values && conditions->by_values(out)) return true;
  if (index.kind == graph::IndexKind::kPoint) return conditions->by_area(out);
  return (conditions->by_bounds(out) && (holds_values || out->kind == SeekKind::kPrefix)) ||
         conditions->by_substring(out);
}

void AccessPaths::estimate_seek(const QueryGraph& g, LeafChoice* leaf) const {
  const graph::IndexDefinition& index = *leaf->index;
  const double entries = static_cast<double>(statistics_.index_entries(index.id)),
               distinct = std::max<double>(1, static_cast<double>(statistics_.index_distinct(index.id)));
  leaf->rows = entries;
  size_t equal_keys = 0;
  for (const SeekKey& key : leaf->keys) {
    if (key.kind == SeekKind::kEqual || key.kind == SeekKind::kIn) ++equal_keys;
    else if (key.kind != SeekKind::kExists)
      leaf->rows *= key.kind == SeekKind::kRange && !(key.lower && key.upper) ? 0.3 : 0.1;
    if (key.kind == SeekKind::kIn && !key.needs_all_values) leaf->rows *= estimates_.list_length(key.lower).value_or(3);
  }
  if (equal_keys > 0) leaf->rows *= equal_keys == index.keys.size() ? 1 / distinct : std::pow(distinct, -0.5);
  if (equal_keys > 0)
    leaf->conflict_cost = index.unique && equal_keys == index.keys.size() ? 0 : kSharedValueConflictCost;
  const auto is_literal = [](const SeekKey& key) {
    return key.kind == SeekKind::kEqual && key.lower->kind == ExprKind::kLiteral;
  };
  if (equal_keys > 0 && std::ranges::all_of(leaf->keys, is_literal)) leaf->conflict_cost += kLiteralConflictCost;
  leaf->rows = std::min(sampled_rows(g, *leaf), entries);
  const SeekKind last = leaf->keys.back().kind;
  const bool scans = (last == SeekKind::kContains || last == SeekKind::kEndsWith) &&
                     graph::search_terms_of(index) != graph::SearchTerms::kComplete;
  // Of equal costs a range index wins: it provides an order too.
  leaf->cost = (scans ? entries : leaf->rows) + (index.kind == graph::IndexKind::kRange ? 0.5 : 0.75);
}

void AccessPaths::add_cursor(const QueryGraph& g, Slot entity, const MatchState& state, LeafChoice* leaf) const {
  SeekKey& range = leaf->keys.back();
  if (range.kind != SeekKind::kRange || leaf->keys.size() == leaf->index->keys.size()) return;
  std::vector<Expr*> predicates;
  for (size_t i = 0; i < g.predicates.size(); ++i) {
    if (!state.predicate_done[i]) predicates.push_back(g.predicates[i].expression);
  }
  const std::vector<std::string> names = key_names_of(*leaf->index, catalog_);
  const auto known = [&](const Expr* value) { return value_known(value, entity, g, state); };
  for (const bool upper : {false, true}) {
    range.cursor =
        keyset_cursor(predicates, entity, std::span(names).subspan(leaf->keys.size() - 1), upper, known, arena_);
    range.cursor_is_upper = upper;
    if (!range.cursor.empty()) return;
  }
}

bool AccessPaths::index_leaf(const QueryGraph& g, Slot entity, const graph::IndexDefinition& index,
                             const MatchState& state, LeafChoice* leaf) const {
  const std::vector<SeekCondition> all = conditions_of(g, state);
  size_t by_values = 0, constant = 0;  // leading keys
  for (size_t i = 0; i < index.keys.size(); ++i) {
    KeyConditions conditions(all, entity, catalog_.property_key_name(index.keys[i]),
                             [&](const Expr* value) { return value_known(value, entity, g, state); });
    if (SeekKey key; i == by_values && seek_key(index, &conditions, &key)) {
      if (key.kind == SeekKind::kEqual || key.kind == SeekKind::kIn) ++by_values;
      if (key.kind == SeekKind::kEqual && i == constant) ++constant;
      leaf->keys.push_back(std::move(key));
      for (const SeekCondition& used : conditions.used()) {
        if (used.predicate >= 0) (used.implied ? leaf->narrowed_by : leaf->solved).push_back(used.predicate);
      }
    } else if (!conditions.demand_property()) {  // the index lacks entities without one of the keys
      if (!state.for_order) return false;
      leaf->unindexed = i == constant ? Unindexed::kLast : Unindexed::kAnywhere;
    }
  }
  const bool whole = leaf->keys.empty();
  if (whole) {
    if (index.kind != graph::IndexKind::kRange || (!state.for_order && indexed_share(index) * kIndexOrderCost >= 1))
      return false;
    leaf->keys.push_back({SeekKind::kExists});
  }
  add_cursor(g, entity, state, leaf);
  estimate_seek(g, leaf);
  if (whole && !state.for_order) leaf->cost *= kIndexOrderCost;
  return defer_key_errors(g, state, leaf);
}

// An index with computed keys only finds candidates, so its predicates remain filters.
bool AccessPaths::computed_leaf(const QueryGraph& g, Slot entity, const graph::IndexDefinition& index,
                                const MatchState& state, LeafChoice* leaf) const {
  const std::vector<SeekCondition> all = conditions_of(g, state);
  const auto known = [&](const Expr* value) { return is_repeatable(value) && value_known(value, entity, g, state); };
  KeyConditions conditions(all, entity, catalog_.property_key_name(index.keys[0]), known, graph::inner_path_of(index));
  SeekKey key;
  const bool seeks = index.kind == graph::IndexKind::kItems ? conditions.by_items(&key, arena_)
                                                            : conditions.by_values(&key) || conditions.by_bounds(&key);
  if (!seeks) return false;
  leaf->keys.push_back(std::move(key));
  for (const SeekCondition& used : conditions.used()) {
    if (used.predicate >= 0) leaf->narrowed_by.push_back(used.predicate);
  }
  estimate_seek(g, leaf);
  return defer_key_errors(g, state, leaf);
}

void AccessPaths::index_leaves(const QueryGraph& g, Slot entity, graph::EntityKind kind,
                               const std::vector<std::string>& labels_or_types, const MatchState& state,
                               std::vector<LeafChoice>* out) const {
  const bool nodes = kind == graph::EntityKind::kNode;
  for (const graph::IndexDefinition* on_name : graph::indexes_on(catalog_, kind, labels_or_types)) {
    const graph::IndexDefinition& index = *on_name;
    const bool seekable = index.kind == graph::IndexKind::kRange || index.kind == graph::IndexKind::kText ||
                          index.kind == graph::IndexKind::kPoint;
    const bool computed = graph::has_computed_keys(index.kind);
    if (!(seekable || computed) || index.state != graph::IndexState::kOnline) continue;
    const std::string& name =
        nodes ? catalog_.label_name(index.labels_or_types[0]) : catalog_.type_name(index.labels_or_types[0]);
    LeafChoice leaf;
    leaf.op = nodes ? PlanOp::kNodeIndexSeek : PlanOp::kRelationshipIndexSeek;
    leaf.node = entity;
    leaf.index = &index;
    if (!(computed ? computed_leaf(g, entity, index, state, &leaf) : index_leaf(g, entity, index, state, &leaf)))
      continue;
    for (size_t i = 0; i < g.predicates.size() && nodes; ++i) {  // the index has only nodes with its label
      const Expr* e = g.predicates[i].expression;
      if (e->kind == ExprKind::kHasLabels && e->children[0]->slot == entity &&
          e->children[0]->kind == ExprKind::kVariable && e->labels->kind == LabelExprKind::kName &&
          e->labels->name == name)
        leaf.solved.push_back(static_cast<int>(i));
    }
    out->push_back(std::move(leaf));
  }
}

}  // namespace graft::cypher
