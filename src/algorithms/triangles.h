#pragma once

// Triangles. Loops are ignored, and parallel relationships count as one.

#include <array>
#include <limits>
#include <vector>

#include "algorithms/graph.h"

namespace graft::algorithms {

// Counts the triangles at each node of an undirected graph. Nodes with a degree above max_degree are left out, and get
// -1.
std::vector<int64_t> count_triangles(Workers& workers, const Graph& graph,
                                     uint64_t max_degree = std::numeric_limits<uint64_t>::max());

// Finds the triangles of an undirected graph one at a time, skipping nodes with a degree above max_degree.
class TriangleCursor {
 public:
  TriangleCursor(Workers& workers, const Graph& graph, uint64_t max_degree);
  bool next(std::array<Node, 3>* corners);  // sets the corners in ascending order; returns false at the end

 private:
  const Adjacency lists_;
  Node first_ = 0;
  uint64_t edge_ = 0;         // the position in lists_ after the current edge
  std::vector<Node> thirds_;  // the remaining nodes that form a triangle with the current edge
};

// The share of the pairs of a node's neighbours that are connected, in an undirected graph.
std::vector<double> clustering_coefficients(const Graph& graph, std::span<const int64_t> triangles);

// The same for ordered pairs in a directed graph, with the neighbours of both directions.
std::vector<double> directed_clustering_coefficients(Workers& workers, const Graph& graph);

}  // namespace graft::algorithms
