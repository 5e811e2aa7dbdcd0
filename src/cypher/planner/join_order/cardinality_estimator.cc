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
  const graph::GraphView& view = statistics_.view();
  const uint64_t all = id ? view.relationship_count(*id) : 0;
  const std::vector<std::string> names = all > 0 ? catalog_.labels() : std::vector<std::string>();
  uint64_t fewest = ~uint64_t{0};
  for (const std::string& name : names) {
    const graph::LabelId label = *catalog_.label(name);
    if (names.size() > kMaxLabels || view.node_count(label) >= fewest ||
        view.relationship_count(label, *id, end) != all)
      continue;
    fewest = view.node_count(label);
    known->second = name;
  }
  return known->second;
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
    if (e.kind != EdgeKind::kSimple || e.types.size() != 1 || e.direction == graph::Direction::kBoth ||
        (e.from != node && e.to != node))
      continue;
    const bool starts = (e.from == node) == (e.direction == graph::Direction::kOutgoing);
    const std::string& label =
        label_at_end(e.types[0], starts ? graph::Direction::kOutgoing : graph::Direction::kIncoming);
    if (!label.empty()) out.push_back(label);
  }
  return out;
}

double CardinalityEstimator::share_to(const QueryGraph& g, const GraphEdge& e, bool reversed, double* nodes) const {
  const Slot to = reversed ? e.from : e.to;
  const double all_nodes = std::max<double>(1, static_cast<double>(statistics_.node_count()));
  const std::vector<std::string> labels = labels_of(g, to);
  *nodes = all_nodes;
  if (e.kind != EdgeKind::kSimple || labels.empty()) return 1;
  *nodes = std::max(1.0, all_nodes * node_selectivity(g, to));
  if (e.types.empty()) return *nodes / all_nodes;
  graph::Direction back = e.direction;
  if (!reversed) back = graph::reversed(back);
  double all = 0, share = 1;
  for (const std::string& name : e.types) {
    if (const auto type = catalog_.type(name))
      all += static_cast<double>(statistics_.relationship_count(*type)) * (back == graph::Direction::kBoth ? 2 : 1);
  }
  for (const std::string& name : labels) {
    const auto label = catalog_.label(name);
    double there = 0;
    for (const std::string& type_name : e.types) {
      const auto type = catalog_.type(type_name);
      if (!type || !label) continue;
      if (back != graph::Direction::kIncoming)
        there += static_cast<double>(statistics_.relationship_count(*label, *type, graph::Direction::kOutgoing));
      if (back != graph::Direction::kOutgoing)
        there += static_cast<double>(statistics_.relationship_count(*label, *type, graph::Direction::kIncoming));
    }
    share = std::min(share, all > 0 ? there / all : 0.0);
  }
  return share;
}

double CardinalityEstimator::node_selectivity(const QueryGraph& g, Slot node) const {
  const double all = std::max<double>(1, static_cast<double>(statistics_.node_count()));
  double out = 1;
  for (const std::string& label : labels_of(g, node)) {
    const auto id = catalog_.label(label);
    out = std::min(out, id ? static_cast<double>(statistics_.node_count(*id)) / all : 0.0);
  }
  return out;
}

double CardinalityEstimator::selectivity(const Expr* e) const {
  switch (e->kind) {
    case ExprKind::kHasLabels: {
      if (e->labels->kind != LabelExprKind::kName) return 0.5;
      const auto id = catalog_.label(e->labels->name);
      return id ? std::max(0.001, static_cast<double>(statistics_.node_count(*id)) /
                                      std::max<double>(1, static_cast<double>(statistics_.node_count())))
                : 0.001;
    }
    case ExprKind::kEqual:
    case ExprKind::kIn: return 0.1;
    case ExprKind::kNotEqual:
    case ExprKind::kIsNotNull:
    case ExprKind::kUniqueRelationships: return 0.9;
    case ExprKind::kStartsWith:
    case ExprKind::kEndsWith:
    case ExprKind::kContains:
    case ExprKind::kIsNull: return 0.1;
    case ExprKind::kLess:
    case ExprKind::kLessEqual:
    case ExprKind::kGreater:
    case ExprKind::kGreaterEqual: return 0.3;
    case ExprKind::kAnd: {
      double out = 1;
      for (const Expr* child : e->children) out *= selectivity(child);
      return out;
    }
    case ExprKind::kOr: {
      double none = 1;
      for (const Expr* child : e->children) none *= 1 - selectivity(child);
      return 1 - none;
    }
    case ExprKind::kNot: return 1 - selectivity(e->children[0]);
    case ExprKind::kLiteral: return e->literal.type() == graph::ValueType::kBoolean && e->literal.as_boolean() ? 1 : 0;
    default: return 0.5;
  }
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
    for (const std::string& l : labels) {
      const auto label = catalog_.label(l);
      if (!label) continue;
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

double CardinalityEstimator::degree_from(const QueryGraph& g, const GraphEdge& e, bool reversed) const {
  graph::Direction direction = e.direction;
  if (reversed) direction = graph::reversed(direction);
  const double degree = average_degree(labels_of(g, reversed ? e.to : e.from), e.types, direction);
  if (e.kind == EdgeKind::kSimple) return degree;
  const double hops = std::min<double>(e.length.max ? static_cast<double>(*e.length.max) : 5, 5);
  return std::min(1e9, std::pow(std::max(degree, 1.5), std::max(1.0, hops)));
}

double CardinalityEstimator::expand_rows(const QueryGraph& g, const GraphEdge& e, bool reversed, bool into) const {
  if (e.bound || e.needs_both_ends) return 1;
  double nodes = 1;
  const double rows = degree_from(g, e, reversed) * share_to(g, e, reversed, &nodes);
  return into ? rows / nodes : rows;
}

}  // namespace graft::cypher
