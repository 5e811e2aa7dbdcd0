#include "algorithms/trees.h"

#include <functional>
#include <limits>
#include <queue>
#include <utility>

namespace graft::algorithms {
namespace {

using CheapestFirst =
    std::priority_queue<std::pair<double, Node>, std::vector<std::pair<double, Node>>, std::greater<>>;

// Leaves only the paths from the root to these nodes.
void prune_to(std::span<const Node> targets, Forest* tree) {
  std::vector<uint8_t> needed = filled<uint8_t>(tree->parent.size());
  for (Node v : targets) {
    for (; tree->has(v) && std::exchange(needed[v], 1) == 0; v = tree->parent[v]) WorkMeter::steps(1);
  }
  for (Node v = 0; v < needed.size(); ++v) {
    if (needed[v] == 0 && tree->parent[v] != v) tree->link(v, kNoNode, 0);
  }
}

void take_cheaper_parents(const Graph& graph, Forest* tree) {
  const auto is_below = [&](Node v, Node ancestor) {
    for (; v != ancestor && tree->parent[v] != v; v = tree->parent[v]) WorkMeter::steps(1);
    return v == ancestor;
  };
  for (Node v = 0; v < graph.nodes(); ++v) {
    if (!tree->has(v)) continue;
    graph.for_edges(v, [&](Node w, double weight) {
      if (tree->has(w) && weight < tree->weight[w] && !is_below(v, w)) tree->link(w, v, weight);
    });
  }
}

// A node of each cycle among the parents.
std::vector<Node> parent_cycles(const Forest& forest) {
  std::vector<Node> cycles, seen_from = filled<Node>(forest.parent.size(), kNoNode);
  for (Node start = 0; start < seen_from.size(); ++start) {
    Node v = start;
    for (; forest.has(v) && seen_from[v] == kNoNode; v = forest.parent[v]) {
      WorkMeter::steps(1);
      seen_from[v] = start;
    }
    if (seen_from[v] == start && (forest.parent[v] != v || forest.weight[v] < 0)) cycles.push_back(v);
  }
  return cycles;
}

}  // namespace

Path Forest::path_to(Node v) const {
  Path path{{v}, {}, {0}};
  for (Node at = v; parent[at] != at || weight[at] < 0;) {  // a root's weight is 0, unlike a negative loop's
    WorkMeter::steps(1);
    at = path.nodes.emplace_back(parent[at]);
    if (at == v) break;
  }
  std::ranges::reverse(path.nodes);
  for (size_t i = 1; i < path.nodes.size(); ++i) path.costs.push_back(path.costs.back() + weight[path.nodes[i]]);
  return path;
}

Forest spanning_tree(const Graph& graph, Node source, bool heaviest) {
  const double sign = heaviest ? -1 : 1;
  Forest tree(graph.nodes());
  std::vector<uint8_t> joined = filled<uint8_t>(graph.nodes());
  tree.link(source, source, 0);
  CheapestFirst open;
  for (open.emplace(0, source); !open.empty();) {
    WorkMeter::steps(1);
    const Node v = open.top().second;
    open.pop();
    if (std::exchange(joined[v], 1) != 0) continue;
    graph.for_edges(v, [&](Node w, double weight) {
      if (joined[w] != 0 || (tree.has(w) && sign * weight >= sign * tree.weight[w])) return;
      tree.link(w, v, weight);
      open.emplace(sign * weight, w);
    });
  }
  return tree;
}

// One search serves all targets: the nodes that join the tree enter it again, at distance 0.
Forest steiner_tree(const Graph& graph, Node source, std::span<const Node> targets, bool reroute) {
  Forest tree(graph.nodes());
  std::vector<double> distance = filled<double>(graph.nodes(), std::numeric_limits<double>::infinity());
  std::vector<uint8_t> joined = filled<uint8_t>(graph.nodes());
  CheapestFirst open;
  size_t missing = targets.size();
  const auto join = [&](Node v) {
    for (; std::exchange(joined[v], 1) == 0; v = tree.parent[v]) {
      WorkMeter::steps(1);
      missing -= std::ranges::binary_search(targets, v) ? 1 : 0;
      distance[v] = 0;
      open.emplace(0, v);
    }
  };
  tree.link(source, source, 0);
  for (join(source); missing > 0 && !open.empty();) {
    WorkMeter::steps(1);
    const Node v = open.top().second;
    const bool outdated = open.top().first > distance[v];
    open.pop();
    if (outdated) continue;
    if (std::ranges::binary_search(targets, v)) join(v);
    graph.for_edges(v, [&](Node w, double weight) {
      if (distance[v] + weight >= distance[w]) return;
      distance[w] = distance[v] + weight;
      tree.link(w, v, weight);
      open.emplace(distance[w], w);
    });
  }
  prune_to(targets, &tree);
  if (!reroute) return tree;
  take_cheaper_parents(graph, &tree);
  prune_to(targets, &tree);
  return tree;
}

// A negative cycle sooner or later shows as a cycle among the parents. Looking for one after as many steps as there are
// nodes at most doubles the work.
PathForest bellman_ford(const Graph& graph, Node source) {
  PathForest found(graph.nodes());
  std::vector<uint8_t> waiting = filled<uint8_t>(graph.nodes());
  found.link(source, source, 0);
  std::queue<Node> open;
  open.push(source);
  for (uint64_t steps = 0; !open.empty() && found.ends.empty();) {
    const Node v = open.front();
    open.pop();
    waiting[v] = 0;
    graph.for_edges(v, [&](Node w, double weight) {
      if (found.has(w) && found.distance[v] + weight >= found.distance[w]) return;
      found.distance[w] = found.distance[v] + weight;
      found.root[w] = source;
      found.link(w, v, weight);
      if (std::exchange(waiting[w], 1) == 0) open.push(w);
    });
    steps += graph.degree(v) + 1;
    if (steps < graph.nodes() && !open.empty()) continue;
    found.ends = parent_cycles(found);
    steps = 0;
  }
  found.negative_cycles = !found.ends.empty();
  for (Node v = 0; v < graph.nodes() && !found.negative_cycles; ++v) {
    if (found.has(v)) found.ends.push_back(v);
  }
  return found;
}

PathForest longest_paths(const Graph& graph) {
  PathForest found(graph.nodes());
  std::vector<uint64_t> awaited = filled<uint64_t>(graph.nodes());
  for (Node v = 0; v < graph.nodes(); ++v) {
    for (const Node w : graph.neighbours(v)) ++awaited[w];
  }
  for (Node v = 0; v < graph.nodes(); ++v) {
    if (awaited[v] == 0) found.link(found.ends.emplace_back(v), v, 0);
  }
  for (size_t i = 0; i < found.ends.size(); ++i) {
    const Node v = found.ends[i];
    graph.for_edges(v, [&](Node w, double weight) {
      if (--awaited[w] == 0) found.ends.push_back(w);
      if (found.has(w) && found.distance[v] + weight <= found.distance[w]) return;
      found.distance[w] = found.distance[v] + weight;
      found.root[w] = found.root[v];
      found.link(w, v, weight);
    });
  }
  return found;
}

}  // namespace graft::algorithms
