#pragma once

// Algorithms whose result is a tree or a forest, each on one thread. Boost.Graph's do not serve: its Prim refuses
// negative weights, its Bellman-Ford reads all relationships in every round, and its topological sort refuses cycles.

#include <span>
#include <vector>

#include "algorithms/paths.h"

namespace graft::algorithms {

struct Forest {
  explicit Forest(Node nodes) : parent(filled<Node>(nodes, kNoNode)), weight(filled<double>(nodes)) {}
  bool has(Node v) const { return parent[v] != kNoNode; }
  void link(Node v, Node to, double by) {
    parent[v] = to;
    weight[v] = by;
  }
  // Returns the path from the root to `v`, or the cycle if the parents lead back to `v`. Path::edges stays empty.
  Path path_to(Node v) const;

  std::vector<Node> parent;    // a root is its own parent
  std::vector<double> weight;  // of the relationship from the parent
};

// Prim 1957, in the source's component of an undirected graph. Weights may be negative.
Forest spanning_tree(const Graph& graph, Node source, bool heaviest);

// Approximates the cheapest tree from the source to the reachable `targets` (sorted), by always joining the nearest
// target next (Takahashi and Matsuyama 1980). With `reroute`, nodes then move to cheaper parents within the tree.
Forest steiner_tree(const Graph& graph, Node source, std::span<const Node> targets, bool reroute);

struct PathForest : Forest {
  explicit PathForest(Node nodes) : Forest(nodes), root(all_nodes(nodes)), distance(filled<double>(nodes)) {}
  std::vector<Node> root;
  std::vector<double> distance;
  std::vector<Node> ends;        // the last node of each path that was found
  bool negative_cycles = false;  // true: the paths are negative cycles instead of cheapest paths
};

// Cheapest paths with any weights (Bellman 1958, Moore 1959).
PathForest bellman_ford(const Graph& graph, Node source);

// The costliest path to each node from any node without incoming relationships. `ends` is in topological order (Kahn
// 1962), and lacks the nodes on and behind cycles.
PathForest longest_paths(const Graph& graph);

}  // namespace graft::algorithms
