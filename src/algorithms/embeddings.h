#pragma once

// A vector for each node, so that nodes that are close in the graph have similar vectors.

#include <span>
#include <vector>

#include "algorithms/column.h"
#include "algorithms/graph.h"

namespace graft::algorithms {

// The options of node embeddings by fast random projection (Chen et al. 2019).
struct FastRpOptions {
  size_t dimension = 128;
  std::vector<double> iteration_weights{0, 1, 1};
  double self_influence = 0;
  double normalization = 0;  // a node's first vector is scaled by this power of its degree
  // The last property_dimension entries of a node's first vector are a projection of its features.
  size_t property_dimension = 0;
  std::span<const Column* const> features;  // without missing values; lists of equal lengths
  uint64_t seed = 0;
};
// Each node's random vector is derived from its entry in `keys`, so adding other nodes does not change that vector.
Column fast_rp(Workers& workers, const Graph& graph, std::span<const uint64_t> keys, const FastRpOptions& options);

// Grover and Leskovec 2016: skip-gram with negative sampling (Mikolov et al. 2013) over biased random walks.
struct Node2VecOptions {
  size_t dimension = 128;
  size_t walk_length = 80, walks_per_node = 10, window = 10, negative_samples = 5;
  double return_factor = 1, in_out_factor = 1;  // p and q
  double positive_sampling = 0.001, negative_exponent = 0.75;
  double first_learning_rate = 0.025, last_learning_rate = 0.0001;
  size_t epochs = 1;
  bool unit_start = true;  // the first vectors have length 1
  uint64_t seed = 0;
};
struct TrainedEmbeddings {
  Column vectors;
  std::vector<double> losses;  // by epoch
};
TrainedEmbeddings node2vec(Workers& workers, const Graph& graph, const Node2VecOptions& options);

}  // namespace graft::algorithms
