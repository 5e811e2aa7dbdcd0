#include <atomic>
#include <cmath>
#include <map>
#include <numbers>

#include "algorithms/paths.h"
#include "algorithms/walks.h"
#include "gds/algorithm.h"
#include "gds/path_rows.h"
#include "gds/shared_path_trees.h"

namespace graft::cypher::gds {
namespace {

using algorithms::PathTree;

constexpr uint64_t kTreeBytes = SharedPathTrees::kBytesPerNode;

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

Computation configure_dijkstra(Config& config) {
  const uint64_t from = config.node_id("sourceNode");
  std::vector<uint64_t> ids = config.node_ids("targetNodes");
  if (config.has("targetNode") && !ids.empty()) refuse("Give either `targetNode` or `targetNodes`, not both.");
  if (config.any("targetNode"); ids.empty()) ids.push_back(config.node_id("targetNode"));
  const auto run = [from, ids](const Input& in) {
    const Node source = in.selection.node(from, "sourceNode");
    const std::vector<Node> targets = in.selection.node_set(ids, "targetNode");
    const std::shared_ptr<SharedPathTrees> trees = SharedPathTrees::of(in);
    SharedPathTrees::Found found = trees->search(source, targets);
    RowSource rows = paths_in_tree(in, std::move(found.tree), source, std::move(found.targets)).rows;
    return Outcome{[trees, rows = std::move(rows)](Row* row) { return rows(row); }};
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
        in.outgoing(), order, source, in.selection.node_set(ids, "targetNodes"), static_cast<uint64_t>(depth));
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

// Walks are streamed as they are asked for. The other modes count each node's visits.
Computation configure_walks(Config& config) {
  constexpr Interval kFactor{1e-100, 1e100};
  const algorithms::WalkOptions options{.length = config.count("walkLength", 80, 2),
                                        .return_factor = config.number("returnFactor", 1, kFactor),
                                        .in_out_factor = config.number("inOutFactor", 1, kFactor),
                                        .seed = config.seed("randomSeed")};
  config.integer("walkBufferSize", 1000, 1);
  const auto run = [options, rounds = config.count("walksPerNode", 10, 1),
                    ids = config.node_ids("sourceNodes")](const Input& in) {
    const algorithms::Graph graph = in.outgoing();
    std::vector<Node> starts =
        ids.empty() ? algorithms::all_nodes(graph.nodes()) : in.selection.node_set(ids, "sourceNodes");
    std::erase_if(starts, [&](Node v) { return graph.degree(v) == 0; });
    const auto walks = std::make_shared<const algorithms::BiasedWalks>(graph, options);
    if (in.mode == Mode::kStream) {
      return Outcome{[&selection = in.selection, walks, starts, rounds, i = size_t{0}](Row* row) mutable {
        if (i / rounds == starts.size()) return false;
        std::vector<Node> walk;
        walks->walk(i % rounds, starts[i / rounds], &walk);
        *row = {id_list(selection, walk)};
        ++i;
        return true;
      }};
    }
    std::vector<int64_t> visits = algorithms::filled<int64_t>(graph.nodes());
    in.workers.for_chunks(static_cast<Node>(starts.size()), 64, [&](const algorithms::Chunk& chunk) {
      std::vector<Node> walk;
      for (size_t i = chunk.begin * rounds; i < chunk.end * rounds; ++i) {
        walks->walk(i % rounds, starts[i / rounds], &walk);
        for (const Node v : walk) std::atomic_ref(visits[v]).fetch_add(1, std::memory_order_relaxed);
      }
    });
    return node_values(Column::of(std::move(visits)));
  };
  return {run, 12, 8};
}

Computation configure_collapse(Config& config) {
  const Value templates = config.any("pathTemplates", std::nullopt);
  const auto is_list_of = [](const Value& list, const auto& fits) {
    return list.type() == ValueType::kList && list.list_size() > 0 && std::ranges::all_of(list.items(), fits);
  };
  const auto is_name = [](const Value& type) { return type.type() == ValueType::kString; };
  if (!is_list_of(templates, [&](const Value& path) { return is_list_of(path, is_name); }))
    refuse("`pathTemplates` must be a list of lists of relationship types, such as [['KNOWS', 'LIKES']].");
  const auto run = [templates, loops = config.flag("allowSelfLoops")](const Input& in) {
    std::map<std::string, Selection> by_type;
    std::vector<std::pair<Node, Node>> pairs;
    for (const Value& path : templates.items()) {
      std::vector<algorithms::Graph> steps;
      for (const Value& type : path.items()) {
        const std::string name(type.as_string());
        steps.push_back(by_type.try_emplace(name, in.selection.of_type(name)).first->second.outgoing(in.workers));
      }
      const Adjacency lists = algorithms::collapse_paths(in.workers, steps, loops);
      for (Node v = 0; v < in.selection.nodes(); ++v) {
        for (const Node w : lists.graph().neighbours(v)) pairs.emplace_back(v, w);
      }
    }
    return Outcome{pair_rows(in.selection, std::move(pairs))};
  };
  return {run, 24, 20};
}

}  // namespace

std::vector<Algorithm> path_algorithms() {
  const auto paths = [](std::string name, std::string description, std::function<Computation(Config&)> configure) {
    return Algorithm{.name = std::move(name),
                     .description = std::move(description),
                     .results = Results::kPaths,
                     .stream = kPathColumns,
                     .weights = Weights::kNotNegative,
                     .configure = std::move(configure)};
  };
  const auto traversal = [](std::string name, std::string description, algorithms::Traversal order) {
    return Algorithm{.name = std::move(name),
                     .description = std::move(description),
                     .results = Results::kTraversal,
                     .stream = "sourceNode, nodeIds :: LIST<INTEGER>, path :: PATH",
                     .modes = {Mode::kStream, Mode::kStats, Mode::kMutate},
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
       .modes = {Mode::kStream},
       .weights = Weights::kNotNegative,
       .configure = configure_all_pairs},
      {.name = "randomWalk",
       .description = "Random walks; their result for a node is the number of its visits.",
       .stream = "nodeIds :: LIST<INTEGER>, path :: PATH",
       .modes = {Mode::kStream, Mode::kStats, Mode::kMutate},
       .weights = Weights::kNotNegative,
       .configure = configure_walks},
      {.name = "collapsePath",
       .description = "A relationship between the ends of paths with given types.",
       .results = Results::kPairs,
       .without = {"postProcessingMillis"},
       .modes = {Mode::kMutate},
       .configure = configure_collapse},
  };
}

}  // namespace graft::cypher::gds
