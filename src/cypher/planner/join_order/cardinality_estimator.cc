#include "cypher/planner/join_order/cardinality_estimator.h"

#include <algorithm>
#include <cmath>

namespace graft::cypher {

void CardinalityEstimator::note_labels(const QueryGraph& g) {
  for (Slot node : g.nodes) {
    if (std::vector<std::string> labels = labels_of(g, node); !labels.empty()) labels_seen_[node] = std::move(labels);
  }
}

// A label that every node at this end of the type's relationships has; empty: there is none.
const std::string& CardinalityEstimator::label_at_end(const std::string& type, graph::Direction end) const {
  constexpr size_t kMaxLabels = 200;
  const auto [known, fresh] = labels_at_ends_.try_emplace({type, end == graph::Direction::kOutgoing});
  if (!fresh) return known->second;
  const auto id = catalog_.type(type);
  const graph::UnrecordedCounts counts(statistics_.view());
  const uint64_t all = id ? counts.relationships(*id) : 0;
  const std::vector<std::string> names = all > 0 ? catalog_.labels() : std::vector<std::string>();
  uint64_t fewest = ~uint64_t{0};
  for (const std::string& name : names) {
    const graph::LabelId label = *catalog_.label(name);
    if (names.size() > kMaxLabels || counts.nodes(label) >= fewest || counts.relationships(label, *id, end) != all)
      continue;
    fewest = counts.nodes(label);
    known->second = name;
  }
  return known->second;
}

// A label that the node at this end of the edge has, unless the edge is a path of no steps; empty: there is none.
std::string CardinalityEstimator::label_implied_by(const GraphEdge& e, Slot node) const {
  using enum graph::Direction;
  if (e.types.size() != 1) return {};
  if (e.direction == kBoth && label_at_end(e.types[0], kOutgoing) != label_at_end(e.types[0], kIncoming)) return {};
  return label_at_end(e.types[0], (e.from == node) == (e.direction == kOutgoing) ? kOutgoing : kIncoming);
}

std::vector<std::string> CardinalityEstimator::labels_of(const QueryGraph& g, Slot node) const {
  std::vector<std::string> out;
  if (const auto seen = labels_seen_.find(node); seen != labels_seen_.end()) out = seen->second;
  for (const GraphPredicate& p : g.predicates) {
    const Expr* e = p.expression;
    if (e->kind == ExprKind::kHasLabels && e->children[0]->kind == ExprKind::kVariable &&
        e->children[0]->slot == node && e->labels->kind == LabelExprKind::kName)
      out.push_back(e->labels->name);
  }
  for (const GraphEdge& e : g.edges) {
    const bool has_step = e.kind == EdgeKind::kSimple || (e.kind == EdgeKind::kVarLength && e.length.min > 0);
    if (!has_step || (e.from != node && e.to != node)) continue;
    if (std::string label = label_implied_by(e, node); !label.empty()) out.push_back(std::move(label));
  }
  return out;
}

void CardinalityEstimator::note_variables(const QueryGraph& g) {
  for (Slot node : g.nodes) {
    if (g.introduced.contains(node)) domains_.try_emplace(node, Domain{graph::EntityKind::kNode, labels_of(g, node)});
    if (g.introduced.contains(node) && has_samples() && !restricted_) note_key(node, g);
  }
  for (const GraphEdge& e : g.edges) {
    if (e.kind == EdgeKind::kSimple && e.types.size() <= 1)
      domains_.try_emplace(e.slot, Domain{graph::EntityKind::kRelationship, e.types});
  }
}

const std::vector<std::string>& CardinalityEstimator::labels_of(Slot node) const {
  static const std::vector<std::string> none;
  const auto domain = domains_.find(node);
  return domain == domains_.end() ? none : domain->second.names;
}

double CardinalityEstimator::nodes_with(const std::vector<std::string>& labels) const {
  uint64_t out = labels.empty() ? statistics_.node_count() : ~uint64_t{0};
  for (const std::string& label : labels) {
    const auto id = catalog_.label(label);
    out = std::min(out, id ? statistics_.node_count(*id) : 0);
  }
  return static_cast<double>(out);
}

double CardinalityEstimator::share_to(const QueryGraph& g, const GraphEdge& e, bool reversed, double* nodes) const {
  const std::optional<GraphSampler::Paths> paths = sampled_paths(g, e, reversed);
  const Slot end = reversed ? e.from : e.to;
  if (e.kind != EdgeKind::kSimple && !paths) {  // the paths are taken to end evenly among the nodes that they can reach
    const std::string label = e.kind == EdgeKind::kVarLength ? label_implied_by(e, end) : std::string();
    *nodes = std::max(1.0, label.empty() ? nodes_with({}) : nodes_with({label}));
    return 1;
  }
  const std::vector<std::string> labels = labels_of(g, end);
  *nodes = std::max(1.0, nodes_with(labels));
  if (paths) return paths->found / paths->visited;
  return share_between(labels_of(g, reversed ? e.to : e.from), e.types,
                       reversed ? graph::reversed(e.direction) : e.direction, labels);
}

// A type that connects several pairs of labels seldom mixes them at random. So the relationships of the label that has
// fewer of them are assumed to lie among those of the other label.
double CardinalityEstimator::share_between(const std::vector<std::string>& from, const std::vector<std::string>& types,
                                           graph::Direction direction, const std::vector<std::string>& to) const {
  const double far = share_with(to, types, graph::reversed(direction));
  const double near = types.empty() || far >= 1 ? 1 : share_with(from, types, direction);
  return near > 0 ? std::min(1.0, far / near) : far;
}

double CardinalityEstimator::share_with(const std::vector<std::string>& labels, const std::vector<std::string>& types,
                                        graph::Direction direction) const {
  if (labels.empty()) return 1;
  if (types.empty()) return std::max(1.0, nodes_with(labels)) / std::max(1.0, nodes_with({}));
  double all = 0, share = 1;
  for (const std::string& name : types) {
    if (const auto type = catalog_.type(name))
      all +=
          static_cast<double>(statistics_.relationship_count(*type)) * (direction == graph::Direction::kBoth ? 2 : 1);
  }
  for (const std::string& name : labels) {
    const auto label = catalog_.label(name);
    double there = 0;
    for (const std::string& type_name : types) {
      const auto type = catalog_.type(type_name);
      if (type && label) there += static_cast<double>(statistics_.relationship_count(*label, *type, direction));
    }
    share = std::min(share, all > 0 ? there / all : 0.0);
  }
  return share;
}

bool CardinalityEstimator::is_key(const graph::IndexDefinition& index) const {
  return index.unique || statistics_.index_distinct(index.id) * 10 >= statistics_.index_entries(index.id) * 9;
}

// A restricted user's plan must not show whether there are hidden nodes without the label.
bool CardinalityEstimator::proves_label(const std::string& label, const std::vector<Token>& types,
                                        graph::Direction direction, bool replaces_type_scan) const {
  if (!fixed_graph() || restricted_ || types.empty()) return false;
  const auto id = catalog_.label(label);
  std::vector<LabelProof> proofs;
  for (const Token& type : types) {
    if (!id || type.id == graph::kNoToken) return false;
    for (const graph::Direction end : {graph::Direction::kOutgoing, graph::Direction::kIncoming}) {
      if (direction == end || direction == graph::Direction::kBoth)
        proofs.push_back({*id, type.id, end, replaces_type_scan});
    }
  }
  if (!std::ranges::all_of(proofs, [&](const LabelProof& proof) { return proof.holds(statistics_.view()); }))
    return false;
  for (const LabelProof& proof : proofs) {
    if (std::ranges::count(proofs_used_, proof) == 0) proofs_used_.push_back(proof);
  }
  return true;
}

double CardinalityEstimator::average_degree(const std::vector<std::string>& labels,
                                            const std::vector<std::string>& types, graph::Direction direction) const {
  const double nodes = std::max<double>(1, static_cast<double>(statistics_.node_count()));
  if (types.empty())
    return static_cast<double>(statistics_.relationship_count()) / nodes *
           (direction == graph::Direction::kBoth ? 2 : 1);
  double out = 0;
  for (const std::string& name : types) {
    const auto type = catalog_.type(name);
    if (!type) continue;
    double best = static_cast<double>(statistics_.relationship_count(*type)) / nodes *
                  (direction == graph::Direction::kBoth ? 2 : 1);
    uint64_t narrowest = UINT64_MAX;
    for (const std::string& l : labels) {
      const auto label = catalog_.label(l);
      if (!label || statistics_.node_count(*label) >= narrowest) continue;
      narrowest = statistics_.node_count(*label);
      double count = 0;
      if (direction != graph::Direction::kIncoming)
        count += static_cast<double>(statistics_.relationship_count(*label, *type, graph::Direction::kOutgoing));
      if (direction != graph::Direction::kOutgoing)
        count += static_cast<double>(statistics_.relationship_count(*label, *type, graph::Direction::kIncoming));
      best = count / std::max<double>(1, static_cast<double>(statistics_.node_count(*label)));
    }
    out += best;
  }
  return out;
}

// A search for shortest paths reads each relationship at most once, however many paths there are.
double CardinalityEstimator::reach_from(const QueryGraph& g, const GraphEdge& e, bool reversed) const {
  GraphEdge step = e.inner->edges[0];
  step.slot = e.slot;
  const double relationships = average_degree({}, e.types, e.direction) * nodes_with({});
  const bool has_countless_paths =
      step.kind != EdgeKind::kSimple && step_from(step, reversed ? e.to : e.from) && !sampled_paths(g, step, reversed);
  return std::max(1.0, has_countless_paths ? relationships : std::min(relationships, degree_from(g, step, reversed)));
}

double CardinalityEstimator::degree_from(const QueryGraph& g, const GraphEdge& e, bool reversed) const {
  if (e.kind == EdgeKind::kSelected && e.inner->edges.size() == 1) return reach_from(g, e, reversed);
  const double hub = hub_factor(g, e, reversed ? e.to : e.from);
  if (const auto paths = sampled_paths(g, e, reversed)) return paths->visited * hub;
  graph::Direction direction = e.direction;
  if (reversed) direction = graph::reversed(direction);
  const double degree = average_degree(labels_of(g, reversed ? e.to : e.from), e.types, direction);
  if (e.kind == EdgeKind::kSimple) return degree * hub;
  const double hops = std::min<double>(e.length.max ? static_cast<double>(*e.length.max) : 5, 5);
  return std::min(1e9, std::pow(std::max(degree, 1.5), std::max(1.0, hops)));
}

// A search visits one node at a time. That difference matters only if the number of paths is more than a guess.
double CardinalityEstimator::steps_from(const QueryGraph& g, const GraphEdge& e, bool reversed) const {
  constexpr double kStepsOfPath = 2;
  return degree_from(g, e, reversed) * (is_long_path(e) && sampled_paths(g, e, reversed) ? kStepsOfPath : 1);
}

double CardinalityEstimator::expand_rows(const QueryGraph& g, const GraphEdge& e, bool reversed, bool into) const {
  if (e.bound || e.needs_both_ends) return 1;
  double nodes = 1;
  const double rows = degree_from(g, e, reversed) * share_to(g, e, reversed, &nodes);
  return into ? rows / nodes * hub_factor(g, e, reversed ? e.from : e.to) : rows;
}

}  // namespace graft::cypher
