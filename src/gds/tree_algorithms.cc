#include <numeric>

#include "algorithms/trees.h"
#include "gds/algorithm.h"
#include "gds/path_rows.h"

namespace graft::cypher::gds {
namespace {

using algorithms::Forest;
using algorithms::PathForest;

Outcome tree_outcome(const Selection& selection, Forest found, std::span<const Node> targets = {}) {
  const auto tree = std::make_shared<const Forest>(std::move(found));
  std::vector<Node> members = algorithms::all_nodes(selection.nodes());
  std::erase_if(members, [&](Node v) { return !tree->has(v); });
  graph::Map summary{{"effectiveNodeCount", count_value(members.size())},
                     {"effectiveTargetNodesCount",
                      Value::integer(std::ranges::count_if(targets, [&](Node v) { return tree->has(v); }))},
                     {"totalWeight", Value::floating(std::accumulate(tree->weight.begin(), tree->weight.end(), 0.0))}};
  const auto row_of = [&selection, tree](Node v) {
    return Row{selection.id(v), selection.id(tree->parent[v]), Value::floating(tree->weight[v])};
  };
  return {rows_for(std::move(members), row_of), [summary] { return summary; }};
}

Computation configure_spanning_tree(Config& config) {
  const auto run = [from = config.node_id("sourceNode"),
                    heaviest = config.choice("objective", {"minimum", "maximum"}) == 1](const Input& in) {
    Forest tree = algorithms::spanning_tree(in.outgoing(), in.selection.node(from, "sourceNode"), heaviest);
    if (!in.selection.weighted()) std::ranges::fill(tree.weight, 0.0);  // as in GDS
    return tree_outcome(in.selection, std::move(tree));
  };
  return {run, 48};
}

Computation configure_steiner_tree(Config& config) {
  config.number("delta", 2, kPositive);
  config.any("targetNodes", std::nullopt);
  const auto run = [from = config.node_id("sourceNode"), ids = config.node_ids("targetNodes"),
                    reroute = config.flag("applyRerouting")](const Input& in) {
    const Node source = in.selection.node(from, "sourceNode");
    const std::vector<Node> targets = in.selection.node_set(ids, "targetNodes");
    return tree_outcome(in.selection, algorithms::steiner_tree(in.outgoing(), source, targets, reroute), targets);
  };
  return {run, 56};
}

// flagged: with the column isNegativeCycle.
RowSource forest_paths(const Input& in, PathForest found, bool flagged) {
  constexpr size_t kFlagColumn = 7;
  const auto forest = std::make_shared<const PathForest>(std::move(found));
  const bool routes = in.wants_routes || forest->negative_cycles;
  return rows_for(forest->ends, [&selection = in.selection, forest, routes, flagged, i = size_t{0}](Node v) mutable {
    Row row = routes ? path_row(selection, i, forest->path_to(v))
                     : Row{count_value(i), selection.id(forest->root[v]), selection.id(v),
                           Value::floating(forest->distance[v])};
    ++i;
    row.resize(kFlagColumn);
    if (flagged) row.push_back(Value::boolean(forest->negative_cycles));
    return row;
  });
}

Computation configure_bellman_ford(Config& config) {
  const auto run = [from = config.node_id("sourceNode"), mutates = config.flag("mutateNegativeCycles"),
                    writes = config.flag("writeNegativeCycles")](const Input& in) {
    PathForest found = algorithms::bellman_ford(in.outgoing(), in.selection.node(from, "sourceNode"));
    const bool cycles = found.negative_cycles;
    if (cycles && ((in.mode == Mode::kMutate && !mutates) || (in.mode == Mode::kWrite && !writes))) found.ends.clear();
    return Outcome{forest_paths(in, std::move(found), true),
                   [cycles] { return graph::Map{{"containsNegativeCycle", Value::boolean(cycles)}}; }};
  };
  return {run, 40};
}

Computation configure_longest_paths(Config&) {
  const auto run = [](const Input& in) {
    PathForest found = algorithms::longest_paths(in.outgoing());
    std::sort(found.ends.begin(), found.ends.end(), algorithms::metered(std::less<>()));
    return Outcome{forest_paths(in, std::move(found), false)};
  };
  return {run, 40};
}

Computation configure_topological_sort(Config& config) {
  const auto run = [measured = config.flag("computeMaxDistanceFromSource")](const Input& in) {
    const auto found = std::make_shared<const PathForest>(algorithms::longest_paths(in.outgoing()));
    return Outcome{rows_for(found->ends, [&selection = in.selection, found, measured](Node v) {
      return Row{selection.id(v), measured ? Value::floating(found->distance[v]) : Value()};
    })};
  };
  return {run, 40};
}

}  // namespace

std::vector<Algorithm> tree_algorithms() {
  constexpr std::string_view kParents = "nodeId, parentId, weight :: FLOAT";
  return {
      {.name = "spanningTree",
       .description = "The lightest or heaviest tree that spans a node's component.",
       .results = Results::kTree,
       .stream = kParents,
       .summary = "effectiveNodeCount, totalWeight :: FLOAT",
       .without = {"postProcessingMillis"},
       .weights = Weights::kAny,
       .needs_undirected = true,
       .configure = configure_spanning_tree},
      {.name = "steinerTree",
       .description = "A light tree from a node to some others.",
       .results = Results::kTree,
       .stream = kParents,
       .summary = "effectiveNodeCount, effectiveTargetNodesCount, totalWeight :: FLOAT",
       .without = {"postProcessingMillis"},
       .weights = Weights::kNotNegative,
       .configure = configure_steiner_tree},
      {.name = "bellmanFord",
       .description = "Cheapest paths from a node with weights of any sign, or else negative cycles.",
       .results = Results::kPaths,
       .stream = "index, sourceNode, targetNode, totalCost :: FLOAT, nodeIds :: LIST<INTEGER>, costs :: LIST<FLOAT>, "
                 "route :: PATH, isNegativeCycle :: BOOLEAN",
       .summary = "containsNegativeCycle :: BOOLEAN",
       .weights = Weights::kAny,
       .configure = configure_bellman_ford},
      {.name = "dag.longestPath",
       .description = "The costliest path to each node that no cycle leads to.",
       .results = Results::kPaths,
       .stream = kPathColumns,
       .modes = {Mode::kStream},
       .weights = Weights::kAny,
       .configure = configure_longest_paths},
      {.name = "dag.topologicalSort",
       .description = "The nodes that no cycle leads to, each after its predecessors.",
       .results = Results::kRows,
       .stream = "nodeId, maxDistanceFromSource :: FLOAT",
       .modes = {Mode::kStream},
       .configure = configure_topological_sort},
  };
}

}  // namespace graft::cypher::gds
