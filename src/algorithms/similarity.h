#pragma once

// Similar nodes. Results list each node's matches, the best first, with the similarity as their column.

#include <span>
#include <vector>

#include "algorithms/column.h"
#include "algorithms/graph.h"

namespace graft::algorithms {

enum class Metric : uint8_t {
  kJaccard,
  kOverlap,
  kCosine,
  kEuclidean,  // 1 / (1 + distance)
  kPearson,
};

// Compares two lists: as multisets for kJaccard and kOverlap, otherwise as vectors of equal length. Returns 0 where the
// metric is undefined.
double similarity(Metric metric, std::vector<double> a, std::vector<double> b);

// `sources` marks the nodes that get matches, and `targets` the nodes that may be matched. Both are indexed by node. An
// empty vector allows all nodes.
struct PairFilter {
  std::vector<bool> sources, targets;
  bool is_source(Node v) const { return sources.empty() || sources[v]; }
  bool is_target(Node v) const { return targets.empty() || targets[v]; }
};

// Options for similarity by common neighbours. Loops are ignored, and only the first of parallel relationships counts.
struct NeighbourhoodOptions {
  Metric metric = Metric::kJaccard;  // kOverlap and kCosine are allowed too
  uint64_t min_degree = 1, max_degree = ~uint64_t{0};
  double cutoff = 1e-42;  // the least similarity
  uint64_t per_node = 10;
  bool least_similar = false;
};
struct Matches {
  Adjacency lists;
  uint64_t nodes_compared = 0, pairs_compared = 0;
  int64_t iterations = 0;
  bool converged = false;
};
Matches similar_neighbourhoods(Workers& workers, const Graph& graph, const NeighbourhoodOptions& options,
                               const PairFilter& filter = {});

// A property by which nearest_neighbours() compares nodes. The similarity of two nodes is the mean over all features,
// each scaled to lie between 0 and 1. The search is approximate, by NN-descent (Dong, Charikar and Li 2011), unless a
// filter leaves few pairs.
struct Feature {
  const Column* column = nullptr;  // without missing values; for kCosine, kEuclidean and kPearson of equal lengths
  Metric metric = Metric::kEuclidean;
};
struct NearestOptions {
  uint64_t per_node = 10;
  double cutoff = 0;
  int64_t iterations = 100;
  double sample_rate = 0.5;   // scales the number of reverse neighbours that are followed
  double min_change = 0.001;  // iteration ends when a smaller share of the matches has changed
  uint64_t random_joins = 10;
  uint64_t seed = 0;
};
Matches nearest_neighbours(Workers& workers, Node nodes, std::span<const Feature> features,
                           const NearestOptions& options, const PairFilter& filter = {});

}  // namespace graft::algorithms
