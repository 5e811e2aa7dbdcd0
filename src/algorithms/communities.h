#pragma once

// Community detection. Nodes are processed in blocks. All nodes of a block choose a community in parallel, based on the
// state before the block. The choices are then applied in order, and a node chooses again if a neighbour has moved in
// the meantime.

#include <span>
#include <vector>

#include "algorithms/graph.h"

namespace graft::algorithms {

// Louvain (Blondel et al. 2008), or with `refine` Leiden (Traag, Waltman and van Eck 2019).
struct ModularityOptions {
  bool refine = false;
  int64_t levels = 10;
  int64_t rounds = 10;          // the most passes over the nodes of one level
  double tolerance = 1e-4;      // a smaller gain of modularity ends the rounds, and does not count as a level
  double resolution = 1;        // gamma; a higher value gives smaller communities
  double randomness = 0.01;     // theta, the randomness of Leiden's refinement step
  uint64_t seed = 0;            // the random seed of that step
  std::span<const Node> start;  // each node's initial community, below the node count; empty: each node is alone
  bool keep_levels = false;
};
struct Communities {
  // For each level, maps every node to the first node of its community. Without keep_levels, only the last level is
  // present. Communities are connected.
  std::vector<std::vector<Node>> levels;
  std::vector<double> modularities;  // by level
  bool converged = false;
};
// Finds communities with a high modularity. The graph must be undirected.
Communities maximise_modularity(Workers& workers, const Graph& graph, const ModularityOptions& options);

// Raghavan, Albert and Kumara 2007: each node takes the label with the most weight among its neighbours, the smallest
// on a tie.
struct PropagationOptions {
  int64_t iterations = 10;
  bool synchronous = false;              // all nodes change at once; else one after the other, which seldom oscillates
  std::span<const double> node_weights;  // empty: all are 1
};
struct Labels {
  std::vector<Node> labels;
  int64_t iterations = 0;
  bool converged = false;
};
// `start` has each node's initial label, which must be less than the number of nodes.
Labels propagate_labels(Workers& workers, const Graph& graph, const Graph& incoming, std::vector<Node> start,
                        const PropagationOptions& options);

}  // namespace graft::algorithms
