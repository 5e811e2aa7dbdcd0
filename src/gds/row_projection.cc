#include "gds/row_projection.h"

#include <fmt/format.h>

#include "cypher/functions/foreign_entities.h"

namespace graft::cypher::gds {
namespace {

uint64_t projected_id(const Value& node) {
  if (node.type() == ValueType::kNode) {
    require_own(graph::entity_id(node));
    return node.as_node();
  }
  if (node.type() != ValueType::kInteger || node.as_integer() < 0)
    refuse(fmt::format("A projected node must be a node or an integer that is not negative, but was {}.",
                       graph::to_text(node)));
  return static_cast<uint64_t>(node.as_integer());
}

const graph::Map& entries_of(const Value& properties) {
  static const graph::Map none;
  if (properties.is_null()) return none;
  if (properties.type() != ValueType::kMap)
    refuse(fmt::format("Projected properties must be a map, but were a {}.", graph::type_name(properties.type())));
  return properties.as_map();
}

template <class Map>
auto& entry_for(Map* map, std::string_view name) {
  const auto found = map->find(name);
  return found != map->end() ? found->second : (*map)[std::string(name)];
}

}  // namespace

Node RowProjection::find(const Value& node) const {
  const auto found = numbers_.find(projected_id(node));
  return found == numbers_.end() ? kNoNode : found->second;
}

Node RowProjection::add_node(const Value& node, const Value& labels, const Value& properties) {
  const auto [entry, added] = numbers_.try_emplace(projected_id(node), static_cast<Node>(ids_.size()));
  const Node number = entry->second;
  if (added) {
    ids_.push_back(entry->first);
    labelled_.push_back(false);
    require_node_count(ids_.size());
  }
  for (const Value& label :
       labels.type() == ValueType::kList ? labels.items() : std::span(&labels, labels.is_null() ? 0 : 1)) {
    WorkMeter::steps(1);
    if (label.type() != ValueType::kString)
      refuse("Projected labels must be strings, but one was " + graph::to_text(label));
    std::vector<bool>& has = entry_for(&labels_, label.as_string());
    if (has.size() <= number) has.resize(ids_.size());
    has[number] = true;
    labelled_[number] = true;
  }
  for (const auto& [name, value] : entries_of(properties)) {
    ColumnBuilder& column = properties_.try_emplace(name, name).first->second;
    if (!value.is_null() && !column.has(number)) column.set(number, value);
  }
  return number;
}

void RowProjection::add_relationship(Node source, Node target, const Value& type, const Value& properties) {
  constexpr double kMissing = std::numeric_limits<double>::quiet_NaN();
  if (!type.is_null() && type.type() != ValueType::kString)
    refuse("A projected relationship type must be a string, but was " + graph::to_text(type));
  auto& [keys, edges] = entry_for(&types_, type.is_null() ? kUnnamed : type.as_string());
  edges.sources.push_back(source);
  edges.targets.push_back(target);
  for (std::vector<double>& column : edges.columns) column.push_back(kMissing);
  for (const auto& [name, value] : entries_of(properties)) {
    WorkMeter::steps(keys.size());
    const auto column = static_cast<size_t>(std::ranges::find(keys, name) - keys.begin());
    if (column == keys.size()) {
      keys.push_back(name);
      edges.columns.push_back(algorithms::filled<double>(edges.sources.size(), kMissing));
    }
    if (value.is_number()) edges.columns[column].back() = value.as_number();
    else if (!value.is_null())
      refuse(fmt::format("The relationship property `{}` must be a number, but was {}.", name, graph::to_text(value)));
  }
}

Projection RowProjection::finish(const Names& undirected_types) && {
  numbers_ = {};
  const auto nodes = static_cast<Node>(ids_.size());
  std::vector<Node> order = algorithms::all_nodes(nodes), position = algorithms::filled<Node>(nodes);
  std::sort(order.begin(), order.end(), algorithms::metered([&](Node a, Node b) { return ids_[a] < ids_[b]; }));
  for (Node v = 0; v < nodes; ++v) position[order[v]] = v;
  Projection projection;
  projection.ids = std::make_shared<const std::vector<uint64_t>>(
      algorithms::tabulate<uint64_t>(nodes, [&](size_t v) { return ids_[order[v]]; }));
  for (Node v = 0; v < nodes; ++v) {
    if (labelled_[v]) continue;
    std::vector<bool>& has = entry_for(&labels_, kUnnamed);
    has.resize(nodes);
    has[v] = true;
  }
  for (const auto& [name, had] : labels_) {
    std::vector<bool> has(nodes);
    WorkMeter::steps(had.size());
    for (size_t v = 0; v < had.size(); ++v) has[position[v]] = had[v];
    projection.labels.push_back({name, std::make_shared<const std::vector<bool>>(std::move(has))});
  }
  for (const auto& [name, builder] : properties_) {
    NodeProperty property{name, std::make_shared<const Column>(builder.finish(order)), {}, true};
    for (const ProjectedLabel& label : projection.labels) {
      if (has_values(label, *property.column)) property.labels.push_back(label.name);
    }
    projection.properties.push_back(std::move(property));
  }
  if (types_.empty()) entry_for(&types_, kUnnamed);
  for (auto& [name, relationships] : types_) {
    algorithms::EdgeList edges = std::move(relationships.edges);
    for (size_t e = 0; e < edges.sources.size(); ++e) {
      WorkMeter::steps(1);
      edges.sources[e] = position[edges.sources[e]];
      edges.targets[e] = position[edges.targets[e]];
    }
    const bool undirected =
        std::ranges::count(undirected_types, name) + std::ranges::count(undirected_types, kEverything) > 0;
    ProjectedType type{name, undirected,
                       std::make_shared<const Adjacency>(algorithms::from_edges(nodes, edges, undirected))};
    for (const std::string& key : relationships.keys) type.properties.push_back({key});
    projection.types.push_back(std::move(type));
  }
  projection.types_named(undirected_types);  // refuses unknown ones
  return projection;
}

}  // namespace graft::cypher::gds
