#pragma once

// Connected components and related structures. A component ("part") is identified by its smallest node.

#include <atomic>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "algorithms/graph.h"

namespace graft::algorithms {

// A union-find structure in which several threads may call unite() at once. The larger root is always linked below the
// smaller root, so the result does not depend on the order of the calls.
class DisjointSets {
 public:
  explicit DisjointSets(Node nodes) : parent_(all_nodes(nodes)) {}

  Node find(Node v) {
    for (Node up = parent(v); up != v; up = parent(v)) {
      const Node above = parent(up);
      if (above == up) return up;
      std::atomic_ref(parent_[v]).store(above, std::memory_order_relaxed);
      v = above;
    }
    return v;
  }
  // Returns the root of the merged set. Another thread may already have linked that root below a new one.
  Node unite(Node a, Node b) {
    while (true) {
      a = find(a);
      b = find(b);
      if (a == b) return a;
      if (a > b) std::swap(a, b);
      if (Node root = b; std::atomic_ref(parent_[b]).compare_exchange_weak(root, a, std::memory_order_relaxed))
        return a;
    }
  }
  // Unites the ends of the relationships for which joins(source, target, weight) holds.
  void unite_along(Workers& workers, const Graph& graph, const auto& joins) {
    workers.for_chunks(graph.nodes(), kChunkNodes, [&](const Chunk& chunk) {
      for (Node v = chunk.begin; v < chunk.end; ++v) {
        Node root = find(v);
        graph.for_edges(v, [&](Node w, double weight) {
          if (joins(v, w, weight) && parent(w) != root) root = unite(root, w);
        });
      }
    });
  }
  std::vector<Node> roots() && {
    for (Node& up : parent_) up = parent_[up];
    return std::move(parent_);
  }

 private:
  Node parent(Node v) { return std::atomic_ref(parent_[v]).load(std::memory_order_relaxed); }
  std::vector<Node> parent_;
};

// Ignores directions. With a `threshold`, only relationships of greater weight connect nodes. `joined`, unless empty,
// names for each node a node that belongs to the same component regardless of relationships.
std::vector<Node> weak_components(Workers& workers, const Graph& graph, std::optional<double> threshold = {},
                                  std::span<const Node> joined = {});

// Returns each node's strongly connected component (Tarjan 1972). Defined in boost_graph.cc.
std::vector<Node> strong_components(const Graph& graph);

// Returns for each node of an undirected graph the largest k for which the node is in a subgraph whose degrees are all
// at least k (Batagelj and Zaversnik 2003). Defined in boost_graph.cc.
std::vector<uint64_t> core_numbers(const Graph& graph);

// Colours an undirected graph: each node in turn takes the lowest number that no neighbour has. Defined in
// boost_graph.cc.
std::vector<Node> greedy_colours(const Graph& graph);

// The relationships and nodes whose removal splits a component of an undirected graph (Hopcroft and Tarjan 1973).
struct Cuts {
  std::vector<std::pair<Node, Node>> bridges;  // the smaller node first
  std::vector<int64_t> articulates;            // by node: 1 for an articulation point, else 0
};
Cuts find_cuts(const Graph& graph);

// `parts` maps each node to a part id below the number of nodes. Renumbers the parts from 0, in the order of their
// first nodes, and returns the number of parts.
Node number_parts(std::vector<Node>* parts);
// Replaces each part id by the first node of that part.
void name_by_first_node(std::vector<Node>* parts);

}  // namespace graft::algorithms
