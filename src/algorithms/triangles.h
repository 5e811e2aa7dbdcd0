#pragma once

// Triangles. Loops are ignored, and parallel relationships count as one.

#include <limits>
#include <vector>

#include "algorithms/graph.h"

namespace graft::algorithms {

// By node, in an undirected graph. Nodes with a degree above max_degree are left out, and get -1.
std::vector<int64_t> count_triangles(Workers& workers, const Graph& graph,
                                     uint64_t max_degree = std::numeric_limits<uint64_t>::max());

// The share of the pairs of a node's neighbours that are connected, in an undirected graph.
std::vector<double> clustering_coefficients(const Graph& graph, std::span<const int64_t> triangles);

// The same for ordered pairs in a directed graph, with the neighbours of both directions.
std::vector<double> directed_clustering_coefficients(Workers& workers, const Graph& graph);

}  // namespace graft::algorithms
