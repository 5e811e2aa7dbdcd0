#include "gds/selection.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "gds/native_projection.h"

namespace graft::cypher::gds {

using algorithms::Graph;

Selection::Selection(QueryContext& query, SharedProjection projection, Choice choice,
                     std::optional<graph::GraphView> source)
    : query_(query),
      projection_(std::move(projection)),
      choice_(std::move(choice)),
      source_(std::move(source)),
      labels_(projection_->labels_named(choice_.labels)),
      types_(projection_->types_named(choice_.types)),
      all_(labels_.size() == projection_->labels.size()) {
  for (const ProjectedType* type : types_) {
    if (!weighted() || type->column(choice_.weight) != Adjacency::kNoColumn) continue;
    refuse(fmt::format("Relationship weight property `{}` not found in relationship type `{}`, which has {}.",
                       choice_.weight, type->name, quoted(names_of(type->properties))));
  }
  for (Node v = 0; !all_ && v < projection_->nodes(); ++v) {
    WorkMeter::steps(labels_.size() + 1);
    if (std::ranges::none_of(labels_, [&](const ProjectedLabel* label) { return (*label->has)[v]; })) continue;
    kept_.push_back(v);
    ids_.push_back((*projection_->ids)[v]);
  }
}

uint64_t Selection::relationships() const {
  uint64_t count = 0;
  for (const ProjectedType* type : types_) count += type->lists->targets.size();
  return count;
}

Node Selection::node(uint64_t id, std::string_view key) const {
  WorkMeter::steps(16);
  const Node found = position_of(ids(), id);
  if (found == kNoNode)
    refuse(fmt::format("{} nodes do not exist in the in-memory graph: [{}]", key, static_cast<int64_t>(id)));
  return found;
}

std::vector<Node> Selection::node_set(std::span<const uint64_t> ids, std::string_view key) const {
  std::vector<Node> nodes;
  for (const uint64_t id : ids) nodes.push_back(node(id, key));
  std::ranges::sort(nodes);
  nodes.erase(std::unique(nodes.begin(), nodes.end()), nodes.end());
  return nodes;
}

std::vector<bool> Selection::with_label(const std::string& name) const {
  std::vector<bool> has(nodes());
  if (source_) {
    const std::optional<graph::LabelId> label = source_->catalog().label(name);
    if (!label) refuse(fmt::format("Could not find the node label `{}`.", name));
    return algorithms::tabulate<bool>(nodes(), [&, id = *label](size_t v) { return source_->has_label(ids()[v], id); });
  }
  const std::vector<const ProjectedLabel*> labels = projection_->labels_named({name});
  for (const ProjectedLabel* label : labels) {
    WorkMeter::steps(nodes());
    for (Node v = 0; v < nodes(); ++v) has[v] = has[v] || (*label->has)[in_projection(v)];
  }
  return has;
}

Names Selection::labels() const {
  Names names;
  for (const ProjectedLabel* label : labels_) names.push_back(label->name);
  return names;
}

Names Selection::directed_types() const {
  Names names;
  for (const ProjectedType* type : types_) {
    if (!type->undirected) names.push_back(type->name);
  }
  return names;
}

Graph Selection::derived(std::string_view kind, const std::function<Adjacency()>& make) {
  const std::string key = fmt::format("{} {} {} {} {}", kind, weighted() && choice_.weights == Weights::kNegativeAsZero,
                                      quoted(choice_.labels), quoted(choice_.types), choice_.weight);
  return held_.emplace_back(Projections(query_).derived(*projection_, key, make))->graph();
}

bool Selection::check_weights(const Graph& graph) const {
  const double lowest = choice_.weights != Weights::kNotNegative ? -std::numeric_limits<double>::max() : 0;
  constexpr double kHighest = 1e100;  // so that sums and products stay finite
  // The message is built out of line, so that the compiler inlines the test of each relationship.
  const auto refuse_weight = [&](Node v, Node w, double weight) __attribute__((noinline, cold)) {
    refuse(fmt::format("The weight `{}` of a relationship from node {} to node {} is {}.", choice_.weight, ids()[v],
                       ids()[w],
                       std::isnan(weight) ? "missing or NaN: set it, or project it with a `defaultValue`"
                                          : fmt::format("{}, but must be from 0 to {}", weight, kHighest)));
  };
  bool negative = false;
  for (Node v = 0; v < graph.nodes() && weighted(); ++v) {
    graph.for_edges(v, [&](Node w, double weight) {
      negative |= weight < 0;
      if (!(weight >= lowest && weight <= kHighest)) refuse_weight(v, w, weight);
    });
  }
  return negative;
}

Graph Selection::outgoing(algorithms::Workers& workers) {
  if (outgoing_) return *outgoing_;
  std::vector<Graph> parts;
  for (const ProjectedType* type : types_)
    parts.push_back(type->lists->graph(weighted() ? type->column(choice_.weight) : Adjacency::kNoColumn));
  const auto unite = [&] { return algorithms::united(workers, projection_->nodes(), parts, all_ ? nullptr : &kept_); };
  const Graph graph = all_ && parts.size() == 1 ? parts[0] : derived("outgoing", unite);
  if (!check_weights(graph) || choice_.weights == Weights::kAny) return outgoing_.emplace(graph);
  return outgoing_.emplace(derived("not negative", [&] {
    Adjacency lists = unite();
    for (double& weight : lists.columns[0]) weight = std::max(weight, 0.0);
    return lists;
  }));
}

Graph Selection::incoming(algorithms::Workers& workers) {
  const Graph graph = outgoing(workers);
  return undirected() ? graph : derived("incoming", [&] { return algorithms::transposed(graph); });
}

Graph Selection::both_ways(algorithms::Workers& workers) {
  const Graph graph = outgoing(workers);
  if (undirected()) return graph;
  return derived("both", [&] {
    std::vector<Graph> parts{graph};
    Selection directed(query_, projection_, {choice_.labels, directed_types(), choice_.weight, choice_.weights});
    const Adjacency reverse =
        algorithms::transposed(directed_types().size() == types_.size() ? graph : directed.outgoing(workers));
    parts.push_back(reverse.graph());
    return algorithms::united(workers, nodes(), parts);
  });
}

std::shared_ptr<const Column> Selection::property(const std::string& name) const {
  if (source_) return std::make_shared<const Column>(read_node_property(*source_, ids(), name));
  const std::shared_ptr<const Column>& column = projection_->property_named(name).column;
  return all_ ? column : std::make_shared<const Column>(column->gathered(kept_));
}

std::shared_ptr<const Column> Selection::complete_property(const std::string& name) const {
  std::shared_ptr<const Column> column = property(name);
  for (Node v = 0; v < nodes(); ++v) {
    const size_t length = column->end(v) - column->begin(v);
    WorkMeter::steps(length + 1);
    bool finite = length > 0;
    for (size_t at = column->begin(v); at < column->end(v); ++at) finite &= std::isfinite(column->number(at));
    if (!finite) {
      refuse(
          fmt::format("The property `{}` of node {} is missing or not finite: set it, or project it with a "
                      "`defaultValue`.",
                      name, ids()[v]));
    }
    if (length != column->end(0)) {
      refuse(fmt::format("The property `{}` has {} numbers for node {}, but {} for node {}.", name, length, ids()[v],
                         column->end(0), ids()[0]));
    }
  }
  return column;
}

Column Selection::for_projection(Column values, const std::vector<bool>& omitted) const {
  if (all_ && omitted.empty()) return values;
  std::vector<Node> from = algorithms::filled<Node>(projection_->nodes(), kNoNode);
  for (Node v = 0; v < nodes(); ++v) {
    if (omitted.empty() || !omitted[v]) from[in_projection(v)] = v;
  }
  return values.gathered(from);
}

}  // namespace graft::cypher::gds
