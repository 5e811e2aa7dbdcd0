#include <algorithm>
#include <cmath>

#include "cypher/functions/registry.h"
#include "cypher/plan/describe.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/plan/plan_slots.h"
#include "cypher/planner/join_order/cardinality_estimator.h"
#include "cypher/semantic/analyzer.h"

namespace graft::cypher {

// Carries labels, list lengths and numbers of distinct values across WITH, collect() and UNWIND.

namespace {

// The fewest rows that any operator has returned since all the slots were bound.
double fewest_rows_with(const PlanNode& input, const SlotSet& slots) {
  constexpr int kMaxOperators = 64;  // keeps the planning of long statements linear
  double rows = input.estimated_rows;
  const PlanNode* n = &input;
  const auto has_slots = [&](const PlanNode* other) {
    return std::ranges::all_of(slots, [&](Slot slot) { return std::ranges::binary_search(other->available, slot); });
  };
  for (int i = 0;
       i < kMaxOperators && n != nullptr && n->op != PlanOp::kUnion && n->op != PlanOp::kFallback && has_slots(n);
       ++i) {
    rows = std::min(rows, n->estimated_rows);
    const bool joins =
        n->op == PlanOp::kNodeHashJoin || n->op == PlanOp::kValueHashJoin || n->op == PlanOp::kCartesianProduct;
    n = joins && !has_slots(n->left) ? n->right : n->left;
  }
  return std::max(rows, 1.0);
}

// The number of years is a guess.
std::optional<double> values_of_component(std::string_view name) {
  static const std::map<std::string_view, double> kValues = {{"year", 10}, {"quarter", 4}, {"month", 12},
                                                             {"week", 53}, {"day", 31},    {"dayOfWeek", 7},
                                                             {"hour", 24}, {"minute", 60}};
  const auto found = kValues.find(name);
  return found == kValues.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace

std::optional<CardinalityEstimator::ListEstimate> CardinalityEstimator::list_of(const Expr* e) const {
  if (e->kind == ExprKind::kVariable)
    return lists_.contains(e->slot) ? std::optional(lists_.at(e->slot)) : std::nullopt;
  if (e->kind == ExprKind::kList) return ListEstimate{static_cast<double>(e->children.size())};
  if (!is_one_of(e, {ExprKind::kAdd, ExprKind::kListComprehension})) return std::nullopt;
  std::optional<ListEstimate> list = list_of(e->children[0]);
  if (!list) return list;
  if (e->kind == ExprKind::kAdd) list->length += list_length(e->children[1]).value_or(1);
  else if (e->children[2] != nullptr) list->item = kNoSlot;
  return list;
}

std::optional<double> CardinalityEstimator::list_length(const Expr* list) const {
  if (const std::optional<ListEstimate> estimate = list_of(list)) return estimate->length;
  if (!has_samples()) return std::nullopt;
  if (list->kind == ExprKind::kVariable && parameter_aliases_.contains(list->slot))
    list = parameter_aliases_.at(list->slot);
  ExpressionInputs inputs;
  inputs.add(list);
  if (!inputs.pure || !inputs.parameters || !inputs.variables.empty()) return std::nullopt;
  const std::optional<double> share =
      use_sample({.variable = kListInParameters, .predicates = {const_cast<Expr*>(list)}, .text = to_text(*list)});
  return share ? std::optional(std::max(1.0, std::round(*share * kLongestList))) : std::nullopt;
}

void CardinalityEstimator::note_alias(Slot slot, Slot original) {
  const auto copy = [&](auto& by_slot) {
    if (const auto found = by_slot.find(original); found != by_slot.end()) by_slot.try_emplace(slot, found->second);
  };
  copy(domains_);
  copy(labels_seen_);
  copy(keys_);
}

Expr* CardinalityEstimator::in_terms_of_parameters(Expr* e) const {
  if (e == nullptr || parameter_aliases_.empty()) return e;
  if (e->kind == ExprKind::kVariable) return parameter_aliases_.contains(e->slot) ? parameter_aliases_.at(e->slot) : e;
  WorkMeter::steps(1 + e->children.size());
  std::vector<Expr*> children = e->children;
  for (Expr*& child : children) child = in_terms_of_parameters(child);
  if (children == e->children) return e;
  Expr* copy = arena_->make<Expr>(*e);
  copy->children = std::move(children);
  return copy;
}

void CardinalityEstimator::note_parameter_alias(Slot slot, Expr* value) {
  constexpr size_t kMostAliases = 8;  // each may double the size of an expression
  if (!has_samples() || parameter_aliases_.size() == kMostAliases || contains_aggregation(value)) return;
  if (!slots_of(value, item_aliases_).empty()) item_aliases_.insert(slot);
  value = in_terms_of_parameters(value);
  ExpressionInputs inputs;
  inputs.add(value);
  if (inputs.pure && inputs.variables.empty()) parameter_aliases_.try_emplace(slot, value);
}

void CardinalityEstimator::note_value(Slot slot, Expr* value, double group_rows) {
  note_parameter_alias(slot, value);
  if (value->kind == ExprKind::kVariable) note_alias(slot, value->slot);
  if (const auto list = list_of(value)) lists_[slot] = *list;
  if (value->function == nullptr || value->function->aggregate != AggregateKind::kCollect) {
    definitions_.try_emplace(slot, value);
    return;
  }
  const Expr* item = value->children[0];
  lists_[slot] = {value->distinct ? std::min(group_rows, distinct_values(item).value_or(group_rows)) : group_rows,
                  item->kind == ExprKind::kVariable ? item->slot : kNoSlot};
}

void CardinalityEstimator::note_item(Slot slot, Expr* list) {
  if (has_samples()) note_parameter_alias(slot, call_of("head", list, arena_));
  if (parameter_aliases_.contains(slot)) item_aliases_.insert(slot);
  if (const auto estimate = list_of(list)) note_alias(slot, estimate->item);
}

std::optional<double> CardinalityEstimator::population_of(Slot slot) const {
  const auto domain = domains_.find(slot);
  if (domain == domains_.end()) return std::nullopt;
  if (domain->second.entity == graph::EntityKind::kNode) return std::max(1.0, nodes_with(domain->second.names));
  const auto type = token_of(domain->second);
  if (!type) return 1;
  return std::max(1.0, static_cast<double>(*type == graph::kNoToken ? statistics_.relationship_count()
                                                                    : statistics_.relationship_count(*type)));
}

std::optional<double> CardinalityEstimator::distinct_values(const Expr* e) const {
  if (e->kind == ExprKind::kVariable && !domains_.contains(e->slot) && definitions_.contains(e->slot))
    e = definitions_.at(e->slot);
  if (e->function != nullptr && (e->function->name == "id" || e->function->name == "elementId")) e = e->children[0];
  if (e->kind == ExprKind::kVariable) return population_of(e->slot);
  if (is_one_of(e, {ExprKind::kLiteral, ExprKind::kParameter})) return 1;
  if (e->kind == ExprKind::kCase && e->children.back()->kind == ExprKind::kLiteral)
    return std::ceil(static_cast<double>(e->children.size()) / 2);
  if (is_connective(e) || is_value_test(e) || e->kind == ExprKind::kHasLabels) return 2;
  if (e->kind != ExprKind::kProperty) return std::nullopt;
  const Expr* owner = e->children[0];
  if (owner->kind == ExprKind::kVariable) return distinct_property_values(owner->slot, e->name);
  // A stored value is never a map, so a property of a stored value is a component, such as the month of a date.
  const bool is_stored = owner->kind == ExprKind::kProperty && owner->children[0]->kind == ExprKind::kVariable &&
                         domains_.contains(owner->children[0]->slot);
  return is_stored ? values_of_component(e->name) : std::nullopt;
}

std::optional<double> CardinalityEstimator::distinct_property_values(Slot entity, const std::string& name) const {
  const std::optional<double> population = population_of(entity);
  if (!population) return std::nullopt;
  const Domain& domain = domains_.at(entity);
  const auto token = token_of(domain);
  const auto key = catalog_.property_key(name);
  if (!token || !key) return std::nullopt;
  const auto indexes = catalog_.indexes_on(domain.entity, {*token});
  for (const graph::IndexDefinition* index : indexes) {
    if (index->kind == graph::IndexKind::kRange && index->state == graph::IndexState::kOnline &&
        index->keys == std::vector{*key})
      return std::max(1.0, static_cast<double>(statistics_.index_distinct(index->id)));
  }
  if (!has_samples()) return std::nullopt;
  return knowledge_.sampler->graph().distinct_values(domain.entity, *token, *key, *population);
}

double CardinalityEstimator::distinct_rows(const PlanNode& input, const SlotSet& slots) const {
  double product = 1;
  for (const Slot slot : slots) {
    if (!keys_.contains(slot))
      product *= std::min(fewest_rows_with(input, {slot}), population_of(slot).value_or(HUGE_VAL));
  }
  return std::min(product, fewest_rows_with(input, slots));
}

double CardinalityEstimator::group_count(const PlanNode& input, const std::vector<SlotExpr>& keys) const {
  if (keys.empty()) return 1;
  if (input.estimated_rows <= 1) return input.estimated_rows;
  SlotSet all;
  double known = 1, unknown = 1;
  for (const SlotExpr& key : keys) {
    SlotSet reads;
    add_reads(key.expression, &reads);
    const double most = distinct_rows(input, reads);
    if (const auto values = distinct_values(key.expression)) known *= std::min(most, *values);
    else unknown = std::max(unknown, std::cbrt(most));
    all.merge(reads);
  }
  return std::min(known * unknown, distinct_rows(input, all));
}

}  // namespace graft::cypher
