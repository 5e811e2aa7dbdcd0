#pragma once

// Shortest paths and traversals. A search runs on one thread.

#include <functional>
#include <span>
#include <vector>

#include "algorithms/graph.h"

namespace graft::algorithms {

struct Path {
  std::vector<Node> nodes;
  std::vector<uint64_t> edges;  // positions in Graph::targets
  std::vector<double> costs;    // the cumulative cost up to each node
};

// Shortest paths from one source at a time. The searches are in boost_graph.cc.
class PathTree {
 public:
  explicit PathTree(const Graph& graph);

  // Dijkstra 1959. Ends early once `enough` holds for a node whose distance is final. avoids: whether the relationship
  // at a position may not be used. Both may be null.
  void search(Node source, const std::function<bool(Node)>& enough = nullptr,
              const std::function<bool(uint64_t)>& avoids = nullptr);
  // A* (Hart, Nilsson and Raphael 1968). The path is a shortest one if `remaining` never overestimates. False: there is
  // no path.
  bool search_toward(Node source, Node target, const std::function<double(Node)>& remaining);

  const std::vector<Node>& settled() const { return settled_; }  // in order of distance
  // For a node that is not in settled(), an upper bound that is at least the distance of the last settled node.
  double distance(Node v) const { return distance_[v]; }
  Path path_to(Node v) const;  // requires a node from settled()

 private:
  struct Recorder;
  void start_at(Node source);

  const Graph graph_;
  Node source_ = 0;
  std::vector<double> distance_;
  std::vector<Node> parent_, settled_, touched_;
  std::vector<uint64_t> via_;
};

// Yen 1971: the k shortest paths on which no node repeats, by cost. Parallel relationships are different paths.
std::vector<Path> shortest_simple_paths(Workers& workers, const Graph& graph, Node source, Node target, uint64_t k);

// The nodes in the order of their visits, up to the first of `targets` (sorted), and no deeper than max_depth.
enum class Traversal : uint8_t { kBreadthFirst, kDepthFirst };
std::vector<Node> traverse(const Graph& graph, Traversal order, Node source, std::span<const Node> targets,
                           uint64_t max_depth);

// Connects each node to the nodes that a breadth-first search from there first reaches in its last step. Step i follows
// the relationships of steps[i]. With `loops`, the search may return to its source once.
Adjacency collapse_paths(Workers& workers, std::span<const Graph> steps, bool loops);

}  // namespace graft::algorithms
