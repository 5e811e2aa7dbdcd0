#include <cmath>
#include <numbers>

#include "algorithms/paths.h"
#include "gds/algorithm.h"

namespace graft::cypher::gds {
namespace {

using algorithms::PathTree;

constexpr uint64_t kTreeBytes = 40;

Value id_list(const Selection& selection, const std::vector<Node>& nodes) {
  graph::List ids;
  algorithms::reserve_room(&ids, nodes.size());
  WorkMeter::steps(nodes.size());
  for (const Node v : nodes) ids.push_back(selection.id(v));
  return Value::list(std::move(ids));
}

Row path_row(const Selection& selection, size_t index, const algorithms::Path& path) {
  graph::List costs;
  for (const double cost : path.costs) costs.push_back(Value::floating(cost));
  return {count_value(index), selection.id(path.nodes.front()), selection.id(path.nodes.back()),
          costs.back(),       id_list(selection, path.nodes),   Value::list(costs)};
}

Outcome paths_in_tree(const Input& in, std::shared_ptr<const PathTree> tree, Node source, std::vector<Node> targets) {
  return {[&selection = in.selection, routes = in.wants_routes, tree = std::move(tree), source,
           targets = std::move(targets), i = size_t{0}](Row* row) mutable {
    if (i == targets.size()) return false;
    const Node target = targets[i];
    *row = routes ? path_row(selection, i, tree->path_to(target))
                  : Row{count_value(i), selection.id(source), selection.id(target),
                        Value::floating(tree->distance(target))};
    ++i;
    return true;
  }};
}

// Sorted, each once.
std::vector<Node> nodes_with_ids(const Selection& selection, const std::vector<uint64_t>& ids, std::string_view key) {
  std::vector<Node> nodes;
  for (const uint64_t id : ids) nodes.push_back(selection.node(id, key));
  std::ranges::sort(nodes);
  nodes.erase(std::unique(nodes.begin(), nodes.end()), nodes.end());
  return nodes;
}

Computation configure_dijkstra(Config& config) {
  const uint64_t from = config.node_id("sourceNode");
  std::vector<uint64_t> ids = config.node_ids("targetNodes");
  if (config.has("targetNode") && !ids.empty()) refuse("Give either `targetNode` or `targetNodes`, not both.");
  if (config.any("targetNode"); ids.empty()) ids.push_back(config.node_id("targetNode"));
  const auto run = [from, ids](const Input& in) {
    const Node source = in.selection.node(from, "sourceNode");
    const std::vector<Node> targets = nodes_with_ids(in.selection, ids, "targetNode");
    const auto tree = std::make_shared<PathTree>(in.outgoing());
    std::vector<Node> reached;
    tree->search(source, [&](Node v) {
      if (std::ranges::binary_search(targets, v)) reached.push_back(v);
      return reached.size() == targets.size();
    });
    return paths_in_tree(in, tree, source, std::move(reached));
  };
  return {run, kTreeBytes};
}

Computation configure_single_source(Config& config) {
  const auto run = [from = config.node_id("sourceNode")](const Input& in) {
    const Node source = in.selection.node(from, "sourceNode");
    const auto tree = std::make_shared<PathTree>(in.outgoing());
    tree->search(source);
    return paths_in_tree(in, tree, source, tree->settled());
  };
  return {run, kTreeBytes};
}

double nautical_miles(double latitude, double longitude, double other_latitude, double other_longitude) {
  constexpr double kRadians = std::numbers::pi / 180, kEarthRadius = 6371 * 0.539957;
  const auto haversine = [](double degrees) { return std::pow(std::sin(degrees * kRadians / 2), 2); };
  const double h = haversine(other_latitude - latitude) + std::cos(latitude * kRadians) *
                                                              std::cos(other_latitude * kRadians) *
                                                              haversine(other_longitude - longitude);
  return std::isfinite(h) ? 2 * kEarthRadius * std::asin(std::sqrt(std::clamp(h, 0.0, 1.0))) : 0;
}

Computation configure_astar(Config& config) {
  const auto run = [from = config.node_id("sourceNode"), to = config.node_id("targetNode"),
                    north = config.text("latitudeProperty", true),
                    east = config.text("longitudeProperty", true)](const Input& in) {
    const Node source = in.selection.node(from, "sourceNode"), target = in.selection.node(to, "targetNode");
    const auto latitude = in.selection.complete_property(north), longitude = in.selection.complete_property(east);
    if (latitude->of_lists() || longitude->of_lists())
      refuse("`latitudeProperty` and `longitudeProperty` must hold numbers.");
    const auto tree = std::make_shared<PathTree>(in.outgoing());
    const bool found = tree->search_toward(source, target, [&](Node v) {
      return nautical_miles(latitude->number(v), longitude->number(v), latitude->number(target),
                            longitude->number(target));
    });
    return paths_in_tree(in, tree, source, std::vector<Node>(found ? 1 : 0, target));
  };
  return {run, kTreeBytes + 12};
}

Computation configure_yens(Config& config) {
  const auto run = [from = config.node_id("sourceNode"), to = config.node_id("targetNode"),
                    k = config.count("k", std::nullopt, 1)](const Input& in) {
    const Node source = in.selection.node(from, "sourceNode"), target = in.selection.node(to, "targetNode");
    std::vector<Row> rows;
    for (const algorithms::Path& path : algorithms::shortest_simple_paths(in.workers, in.outgoing(), source, target, k))
      rows.push_back(path_row(in.selection, rows.size(), path));
    return Outcome{rows_from(std::move(rows))};
  };
  return {run, kTreeBytes};
}

Computation configure_traversal(Config& config, algorithms::Traversal order) {
  return {[order, from = config.node_id("sourceNode"), ids = config.node_ids("targetNodes"),
           depth = config.integer("maxDepth", -1, -1, Config::kMaxInteger)](const Input& in) {
    const Node source = in.selection.node(from, "sourceNode");
    const std::vector<Node> visited = algorithms::traverse(
        in.outgoing(), order, source, nodes_with_ids(in.selection, ids, "targetNodes"), static_cast<uint64_t>(depth));
    return Outcome{rows_from({{in.selection.id(source), id_list(in.selection, visited)}})};
  }};
}

// Each source is searched when its rows are asked for.
Computation configure_all_pairs(Config&) {
  const auto run = [](const Input& in) {
    return Outcome{[&selection = in.selection, tree = std::make_shared<PathTree>(in.outgoing()), next = Node{0},
                    i = size_t{0}](Row* row) mutable {
      while (true) {
        if (i == tree->settled().size()) {
          if (next == selection.nodes()) return false;
          tree->search(next++);
          i = selection.weighted() ? 0 : 1;  // as in GDS, only a weighted search reports the source itself
          QueryContext::tick();
          continue;
        }
        const Node target = tree->settled()[i++];
        *row = {selection.id(next - 1), selection.id(target), Value::floating(tree->distance(target))};
        return true;
      }
    }};
  };
  return {run, kTreeBytes};
}

}  // namespace

std::vector<Algorithm> path_algorithms() {
  const auto paths = [](std::string name, std::string description, std::function<Computation(Config&)> configure) {
    return Algorithm{.name = std::move(name),
                     .description = std::move(description),
                     .results = Results::kPaths,
                     .stream =
                         "index, sourceNode, targetNode, totalCost :: FLOAT, nodeIds :: LIST<INTEGER>, "
                         "costs :: LIST<FLOAT>, path :: PATH",
                     .weights = Weights::kNotNegative,
                     .configure = std::move(configure)};
  };
  const auto traversal = [](std::string name, std::string description, algorithms::Traversal order) {
    return Algorithm{.name = std::move(name),
                     .description = std::move(description),
                     .results = Results::kTraversal,
                     .stream = "sourceNode, nodeIds :: LIST<INTEGER>, path :: PATH",
                     .configure = [order](Config& config) { return configure_traversal(config, order); }};
  };
  return {
      paths("shortestPath.dijkstra", "A cheapest path from a node to each of some others.", configure_dijkstra),
      paths("shortestPath.astar", "A cheapest path between two places, guided by their coordinates.", configure_astar),
      paths("shortestPath.yens", "The k cheapest paths between two nodes.", configure_yens),
      paths("allShortestPaths.dijkstra", "A cheapest path from a node to every other.", configure_single_source),
      paths("allShortestPaths.delta", "As gds.allShortestPaths.dijkstra.",
            [](Config& config) {
              config.number("delta", 2, kPositive);
              return configure_single_source(config);
            }),
      traversal("bfs", "The nodes in the order of a breadth-first search.", algorithms::Traversal::kBreadthFirst),
      traversal("dfs", "The nodes in the order of a depth-first search.", algorithms::Traversal::kDepthFirst),
      {.name = "allShortestPaths",
       .description = "The distances between all connected pairs of nodes.",
       .results = Results::kRows,
       .stream = "sourceNodeId, targetNodeId, distance :: FLOAT",
       .weights = Weights::kNotNegative,
       .configure = configure_all_pairs},
  };
}

}  // namespace graft::cypher::gds
