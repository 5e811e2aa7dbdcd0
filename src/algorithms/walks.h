#pragma once

// Random walks, and the sampling of a graph by such walks.

#include <span>
#include <vector>

#include "algorithms/graph.h"

namespace graft::algorithms {

struct WalkOptions {
  size_t length = 80;                           // in nodes
  double return_factor = 1, in_out_factor = 1;  // p and q of Grover and Leskovec 2016
  uint64_t seed = 0;
};

// A walk is determined by the seed, its round and its start node, so callers can recompute a walk instead of storing
// it.
class BiasedWalks {
 public:
  BiasedWalks(const Graph& graph, const WalkOptions& options);
  void walk(uint64_t round, Node start, std::vector<Node>* nodes) const;
  Node any_neighbour(Node v, SplitMix* random) const;  // a weighted draw; kNoNode if v has no neighbour

 private:
  Node step(Node previous, Node v, SplitMix* random) const;

  const Graph graph_;
  const WalkOptions options_;
  std::vector<double> running_;  // sums of the weights within each list
};

// Walks with restarts (Leskovec and Faloutsos 2006). When the start nodes yield nothing new, a random one is added.
struct SampleOptions {
  double ratio = 0.15, restart = 0.1;
  bool avoid_common_neighbours = false;  // prefers steps that lead away from a dense part (Li et al. 2019)
  uint64_t seed = 0;
};
struct Sample {
  std::vector<Node> nodes;  // sorted
  size_t starts = 0;
};
// `strata` assigns each node to a group, numbered below the node count. The sampling ratio is met in each group.
Sample sample_by_walks(const Graph& graph, std::vector<Node> starts, std::span<const Node> strata,
                       const SampleOptions& options);

}  // namespace graft::algorithms
