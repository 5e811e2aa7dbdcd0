// The share of rows that pass predicates: from a sample where there is one, else a guess by the kind of predicate.

#include <algorithm>

#include "base/work_meter.h"
#include "cypher/plan/describe.h"
#include "cypher/plan/expression_traits.h"
#include "cypher/planner/join_order/cardinality_estimator.h"

namespace graft::cypher {

double CardinalityEstimator::guess_equality(const Expr* e) const {
  constexpr double kUnknown = 0.1;
  if (!has_samples()) return kUnknown;
  const double left = distinct_values(e->children[0]).value_or(1);
  if (e->kind == ExprKind::kIn) {
    const std::optional<double> length = list_length(e->children[1]);
    return length && left > 1 ? std::min(0.9, std::max(*length, 1.0) / left) : kUnknown;
  }
  const double values = std::max(left, distinct_values(e->children[1]).value_or(1));
  return values > 1 ? 1 / values : kUnknown;
}

double CardinalityEstimator::guess(const Expr* e) const {
  switch (e->kind) {
    case ExprKind::kHasLabels:
      if (e->labels->kind != LabelExprKind::kName) return 0.5;
      // The labels of a pattern are part of the estimates of its scans and expansions
      if (is_label_test(e) && std::ranges::count(labels_of(e->children[0]->slot), e->labels->name) > 0) return 1;
      return std::max(0.001, nodes_with({e->labels->name}) / std::max(1.0, nodes_with({})));
    case ExprKind::kEqual:
    case ExprKind::kIn: return guess_equality(e);
    case ExprKind::kStartsWith:
    case ExprKind::kEndsWith:
    case ExprKind::kContains:
    case ExprKind::kIsNull: return 0.1;
    case ExprKind::kNotEqual:
    case ExprKind::kIsNotNull:
    case ExprKind::kUniqueRelationships: return 0.9;
    case ExprKind::kLess:
    case ExprKind::kLessEqual:
    case ExprKind::kGreater:
    case ExprKind::kGreaterEqual: return 0.3;
    case ExprKind::kAnd: {
      double out = 1;
      for (const Expr* child : e->children) out *= guess(child);
      return out;
    }
    case ExprKind::kOr: {
      double none = 1;
      for (const Expr* child : e->children) none *= 1 - guess(child);
      return 1 - none;
    }
    case ExprKind::kNot: return 1 - guess(e->children[0]);
    case ExprKind::kLiteral: return e->literal.type() == graph::ValueType::kBoolean && e->literal.as_boolean() ? 1 : 0;
    default: return 0.5;
  }
}

Slot CardinalityEstimator::sampled_variable(const Expr* e) const {
  if (knowledge_.sampler == nullptr) return kNoSlot;
  ExpressionInputs inputs;
  inputs.add(e);
  if (!inputs.pure || inputs.variables.size() != 1) return kNoSlot;
  const Slot variable = *inputs.variables.begin();
  const bool in_domain = is_label_test(e) && std::ranges::count(labels_of(variable), e->labels->name) > 0;
  return domains_.contains(variable) && !in_domain ? variable : kNoSlot;
}

// Predicates about one variable are tried together, since they are seldom independent.
double CardinalityEstimator::selectivity(const std::vector<Expr*>& predicates) const {
  double out = 1;
  std::map<Slot, std::vector<Expr*>> by_variable;
  for (Expr* e : predicates) by_variable[sampled_variable(in_terms_of_parameters(e))].push_back(e);
  for (const auto& [variable, group] : by_variable) {
    double guessed = 1;
    for (const Expr* e : group) guessed *= guess(e);
    out *= variable == kNoSlot ? guessed : sample(variable, group).value_or(guessed);
  }
  return out;
}

double CardinalityEstimator::nodes_passing(const QueryGraph& g, Slot node, const SlotSet& bound) const {
  WorkMeter::steps(g.predicates.size());
  std::vector<Expr*> own;
  for (const GraphPredicate& p : g.predicates) {
    const auto is_known = [&](Slot slot) { return slot == node || bound.contains(slot); };
    if (p.needs.contains(node) && std::ranges::all_of(p.needs, is_known)) own.push_back(p.expression);
  }
  const double nodes = nodes_with(labels_of(g, node));
  double share = selectivity(own);
  for (const Expr* e : own) {
    if (e->kind != ExprKind::kEqual) continue;
    // Until samples tell more, a property that is tested for equality is taken for a key. A sample that has hardly met
    // the value gives only an upper bound.
    if (!has_samples()) return std::min(nodes, 1.0);
    if (share * kSampledEntities < 2) share = std::min(share, guess_equality(e));
  }
  return nodes * share;
}

std::optional<double> CardinalityEstimator::sampled_selectivity(const std::vector<Expr*>& predicates) const {
  const auto variable_in = [&](Expr* e) { return sampled_variable(in_terms_of_parameters(e)); };
  const Slot variable = predicates.empty() ? kNoSlot : variable_in(predicates[0]);
  if (variable == kNoSlot || !std::ranges::all_of(predicates, [&](Expr* e) { return variable_in(e) == variable; }))
    return std::nullopt;
  return sample(variable, predicates);
}

// Picks the index with the most values among those that serve an equality of the filter. Sets `index_value`.
const graph::IndexDefinition* CardinalityEstimator::index_for_equality(SampledFilter* filter) const {
  const graph::IndexDefinition* best = nullptr;
  const auto consider = [&](const Expr* property, const Expr* value) {
    if (property->kind != ExprKind::kProperty || property->children[0]->kind != ExprKind::kVariable ||
        !slots_of(value, {filter->variable}).empty())
      return;
    const std::vector<graph::PropertyKeyId> key = {catalog_.property_key(property->name).value_or(graph::kNoToken)};
    const auto indexes = catalog_.indexes_on(filter->entity, {filter->label_or_type});
    for (const graph::IndexDefinition* index : indexes) {
      const bool serves =
          index->kind == graph::IndexKind::kRange && index->state == graph::IndexState::kOnline && index->keys == key;
      if (!serves || (best != nullptr && statistics_.index_distinct(index->id) <= statistics_.index_distinct(best->id)))
        continue;
      best = index;
      filter->index_value = value;
    }
  };
  for (const Expr* e : filter->predicates) {
    if (e->kind != ExprKind::kEqual) continue;
    consider(e->children[0], e->children[1]);
    consider(e->children[1], e->children[0]);
  }
  return best;
}

std::optional<double> CardinalityEstimator::sample(Slot variable, const std::vector<Expr*>& predicates) const {
  const Domain& domain = domains_.at(variable);
  const auto token = token_of(domain);
  if (!token) return std::nullopt;
  SampledFilter filter{
      .variable = variable, .entity = domain.entity, .label_or_type = *token, .predicates = predicates};
  for (Expr*& e : filter.predicates) e = in_terms_of_parameters(e);
  if (const graph::IndexDefinition* index = index_for_equality(&filter)) {
    // An index knows more about the items of a list than a sample for one of them.
    if (std::ranges::any_of(predicates, [&](const Expr* e) { return !slots_of(e, item_aliases_).empty(); }))
      return std::nullopt;
    if (is_key(*index)) return 1 / std::max(1.0, static_cast<double>(statistics_.index_distinct(index->id)));
    filter.index = index->id;
  }
  std::vector<std::string> texts;
  texts.reserve(predicates.size());
  for (const Expr* e : filter.predicates) texts.push_back(to_text(*e));
  std::ranges::sort(texts);
  filter.text = std::to_string(variable);
  for (const std::string& text : texts) filter.text += " " + text;
  return use_sample(std::move(filter));
}

std::optional<double> CardinalityEstimator::use_sample(SampledFilter filter) const {
  const auto known =
      std::ranges::find_if(samples_used_, [&](const SampleUsed& s) { return s.filter.text == filter.text; });
  if (known != samples_used_.end()) return known->share;
  const std::optional<double> share = knowledge_.sampler->share(filter);
  samples_used_.push_back({std::move(filter), share});
  return share;
}

}  // namespace graft::cypher
