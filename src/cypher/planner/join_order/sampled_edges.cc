#include <algorithm>

#include "cypher/planner/join_order/cardinality_estimator.h"

namespace graft::cypher {

// The estimates for the edges of a pattern that need samples.

constexpr double kPathsPerRelationship = 10;  // beyond this, paths count as countless

namespace {

std::string text_of_step(const GraphSampler::Step& step) {
  std::string text = "-" + std::to_string(static_cast<int>(step.direction));
  for (const graph::TypeId type : step.types) text += ":" + std::to_string(type);
  return text;
}

}  // namespace

std::optional<uint32_t> CardinalityEstimator::token_of(const Domain& domain) const {
  if (domain.names.empty()) return graph::kNoToken;
  if (domain.entity != graph::EntityKind::kNode) return catalog_.type(domain.names[0]);
  return catalog_.label(
      std::ranges::min(domain.names, {}, [&](const std::string& label) { return nodes_with({label}); }));
}

std::optional<GraphSampler::Step> CardinalityEstimator::step_from(const GraphEdge& e, Slot node) const {
  const bool one_step = e.inner == nullptr || (e.kind == EdgeKind::kQuantified && e.inner->edges.size() == 1 &&
                                               e.inner->edges[0].kind == EdgeKind::kSimple);
  if (!has_samples() || e.bound || !one_step) return std::nullopt;
  GraphSampler::Step step{node == e.from ? e.direction : graph::reversed(e.direction)};
  for (const std::string& name : e.types) {
    if (const auto type = catalog_.type(name)) step.types.push_back(*type);
  }
  return step.types.empty() == e.types.empty() ? std::optional(step) : std::nullopt;
}

std::optional<GraphSampler::Paths> CardinalityEstimator::sampled_paths(const QueryGraph& g, const GraphEdge& e,
                                                                       bool reversed) const {
  const Slot start = reversed ? e.to : e.from, end = reversed ? e.from : e.to;
  const auto step = e.kind == EdgeKind::kSimple ? std::nullopt : step_from(e, start);
  if (!step) return std::nullopt;
  const auto from = token_of({.names = labels_of(g, start)}), to = token_of({.names = labels_of(g, end)});
  if (!from || !to) return std::nullopt;
  const GraphSampler::Paths paths =
      knowledge_.sampler->graph().paths(*from, *step, e.length.min, e.length.max.value_or(UINT64_MAX), *to);
  // Where paths far outnumber the relationships, a statement can only finish by pruning them, and their number says
  // little.
  return paths.visited > kPathsPerRelationship * static_cast<double>(statistics_.relationship_count())
             ? std::nullopt
             : std::optional(paths);
}

double CardinalityEstimator::paths_from(const QueryGraph& g, const GraphEdge& e, bool reversed) const {
  const double countless = kPathsPerRelationship * static_cast<double>(statistics_.relationship_count());
  if (step_from(e, reversed ? e.to : e.from) && !sampled_paths(g, e, reversed)) return countless;
  return std::min(countless, degree_from(g, e, reversed));
}

// Only the samples tell a dense core from a hierarchy in which some nodes have two parents. Without them, anything with
// more relationships than a tree counts.
bool CardinalityEstimator::may_have_countless_paths(const QueryGraph& g, const GraphEdge& e) const {
  if (!is_long_path(e)) return false;
  if (!step_from(e, e.from)) {
    return std::min(average_degree(labels_of(g, e.from), e.types, e.direction),
                    average_degree(labels_of(g, e.to), e.types, graph::reversed(e.direction))) > 1;
  }
  const double relationships = average_degree({}, e.types, e.direction) * nodes_with({});
  const auto are_countless_from = [&](bool reversed) {
    return !sampled_paths(g, e, reversed) || degree_from(g, e, reversed) > kPathsPerRelationship * relationships;
  };
  return are_countless_from(false) || are_countless_from(true);
}

void CardinalityEstimator::note_key(Slot node, const QueryGraph& g) {
  const auto label = token_of(domains_.at(node));
  if (!label) return;
  SampledFilter filter{.variable = node, .label_or_type = *label};
  for (const GraphPredicate& p : g.predicates) {
    if (p.expression->kind == ExprKind::kEqual && sampled_variable(p.expression) == node)
      filter.predicates.push_back(p.expression);
  }
  const graph::IndexDefinition* index = index_for_equality(&filter);
  if (index == nullptr || !is_key(*index)) return;
  filter.index = index->id;
  keys_.try_emplace(node, std::move(filter));
}

double CardinalityEstimator::hub_factor(const QueryGraph& g, const GraphEdge& e, Slot node) const {
  const auto key = keys_.find(node);
  if (key == keys_.end()) return unknown_hub_factor(g, e, node);
  const auto [known, is_new] = hub_factors_.try_emplace({e.slot, node}, 1);
  const auto step = is_new ? step_from(e, node) : std::nullopt;
  if (!step) return known->second;
  const std::vector<std::string> labels = labels_of(g, node);
  const double nodes = std::max(1.0, nodes_with(labels));
  SampledFilter filter = key->second;
  filter.relationships = step;
  filter.relationship_count = nodes * average_degree(labels, e.types, step->direction);
  filter.average_share = 1 / nodes;
  filter.text = std::to_string(filter.variable) + text_of_step(*step);
  // A node's own degree says little about the paths that lead on from its neighbours, as at the root of a tree.
  if (const auto paths = is_long_path(e) ? sampled_paths(g, e, node != e.from) : std::nullopt) {
    filter.path_length = e.length.max.value_or(UINT64_MAX);
    filter.relationship_count = nodes * paths->visited;
    filter.text += "*" + std::to_string(filter.path_length);
  }
  return known->second = use_sample(std::move(filter)).value_or(1 / nodes) * nodes;
}

// The samples cannot look at a node that is given by its id or by a value of the row, or whose key the user may not
// probe. Once the estimates have failed, such a node is taken for one at which many long paths end.
double CardinalityEstimator::unknown_hub_factor(const QueryGraph& g, const GraphEdge& e, Slot node) const {
  const auto singles_out = [&](const GraphPredicate& p) {
    return p.expression->kind == ExprKind::kEqual && p.needs.contains(node) &&
           std::ranges::none_of(p.needs, [&](Slot slot) { return slot != node && g.introduced.contains(slot); });
  };
  if (!knowledge_.refuted || !is_long_path(e) || !has_samples() || !g.introduced.contains(node) ||
      std::ranges::none_of(g.predicates, singles_out))
    return 1;
  const auto paths = sampled_paths(g, e, node != e.from);
  const auto step = step_from(e, node);
  const auto other = token_of({.names = labels_of(g, node == e.from ? e.to : e.from)});
  if (!paths || !step || !other) return 1;
  const double arrived = knowledge_.sampler->graph().paths_on_arrival(*other, *step, e.length.max.value_or(UINT64_MAX));
  return std::max(1.0, arrived / paths->visited);
}

double CardinalityEstimator::hub_factor(Slot edge, Slot node) const {
  const auto known = hub_factors_.find({edge, node});
  return known == hub_factors_.end() ? 1 : known->second;
}

// A pattern that is cheap at the average node may be expensive at the node that this call looks up.
void CardinalityEstimator::add_cost_at_stake(const QueryGraph& g, double cost) {
  constexpr double kCostOfProbe = 64;  // an index seek and a degree, with their set-up
  double hub = 1;
  if (knowledge_.hub_probe != nullptr && !restricted_ && cost > kCostOfProbe && !g.edges.empty()) {
    CardinalityEstimator probe(statistics_.view(), catalog_, {.sampler = knowledge_.hub_probe}, arena_);
    probe.note_variables(g);
    for (const GraphEdge& e : g.edges)
      hub = std::max({hub, probe.hub_factor(g, e, e.from), probe.hub_factor(g, e, e.to)});
  }
  cost_at_stake_ += cost * hub;
}

double CardinalityEstimator::skew_factor(const QueryGraph& g, const GraphEdge& first, const GraphEdge& second,
                                         Slot node) const {
  constexpr double kMaxSkew = 100;
  if (!has_samples() || first.kind != EdgeKind::kSimple || second.kind != EdgeKind::kSimple || first.types.size() > 1 ||
      keys_.contains(node) || !g.introduced.contains(node))
    return 1;
  const std::vector<std::string> labels = labels_of(g, node);
  const auto label = token_of({.names = labels});
  const auto back = step_from(first, node), onward = step_from(second, node);
  if (!label || !back || !onward) return 1;
  const double average = average_degree(labels, second.types, onward->direction);
  const std::optional<double> degree = knowledge_.sampler->graph().degree_on_arrival(*label, *back, *onward);
  const double skew = degree && average > 0 ? std::max(*degree / average, 1 / kMaxSkew) : 1;
  return std::min(kMaxSkew,
                  std::max({skew, skew_behind_key(g, first, second, node), skew_behind_key(g, second, first, node)}));
}

// The neighbours of one node may all be hubs, as the products of a popular category are. If `first` leads from a key to
// `node`, returns the factor by which their degree by `second` exceeds the average. Returns 0 if it does not.
double CardinalityEstimator::skew_behind_key(const QueryGraph& g, const GraphEdge& first, const GraphEdge& second,
                                             Slot node) const {
  const auto key = keys_.find(first.from == node ? first.to : first.from);
  if (key == keys_.end()) return 0;
  SampledFilter filter = key->second;
  filter.relationships = step_from(first, key->first);
  filter.onward = step_from(second, node);
  const std::vector<std::string> labels = labels_of(g, node);
  const auto label = token_of({.names = labels});
  if (!filter.relationships || !filter.onward || !label) return 0;
  const double average = average_degree(labels, second.types, filter.onward->direction);
  // Each call may have to take the sample, which must then cost less than the rows that it is about.
  if (degree_from(g, first, key->first != first.from) * average < kCostOfSampling) return 0;
  const double nodes = std::max(1.0, nodes_with(labels));
  filter.neighbour_label = *label;
  filter.relationship_count = nodes * average;
  filter.average_share = 1 / nodes;
  filter.text = std::to_string(filter.variable) + text_of_step(*filter.relationships) + "(" + std::to_string(*label) +
                ")" + text_of_step(*filter.onward);
  const double share = use_sample(std::move(filter)).value_or(0);
  return share > 1 / nodes ? share * nodes : 0;
}

}  // namespace graft::cypher
