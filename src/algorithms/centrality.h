#pragma once

// Scores of nodes.

#include <span>
#include <vector>

#include "algorithms/graph.h"

namespace graft::algorithms {

std::vector<double> weighted_degrees(Workers& workers, const Graph& graph);

// Brin and Page 1998.
struct PageRankOptions {
  enum class Rule : uint8_t {
    // Ranks start as 1 / n and sum to 1: that of nodes without outgoing relationships goes to all nodes. All iterations
    // are run.
    kProbability,
    // Ranks start as 1 - damping, which counts as the first iteration. A node passes on what it has gained, unless that
    // is within the tolerance.
    kIncrements,
  };
  Rule rule = Rule::kIncrements;
  double damping = 0.85;
  int64_t iterations = 20;
  // Only for kIncrements.
  double tolerance = 1e-7;
  double added_degree = 0;        // to each node's; ArticleRank (Li and Willett 2009) adds the average
  std::span<const Node> sources;  // the only nodes that start with a rank; empty: all
};
struct Ranks {
  std::vector<double> scores;
  int64_t iterations = 0;
  bool converged = false;
};
Ranks page_rank(Workers& workers, const Graph& graph, const Graph& incoming, const PageRankOptions& options);

// Bonacich 1972, by power iteration; the scores have length 1. Weights count as shares of their source's total. Of the
// options it takes the iterations, the tolerance and the sources.
Ranks eigenvector(Workers& workers, const Graph& graph, const Graph& incoming, const PageRankOptions& options);

// Brandes 2001, over the shortest paths that start at `sources`. Parallel relationships are different paths. In an
// undirected graph each path counts from both its ends.
std::vector<double> betweenness(Workers& workers, const Graph& graph, std::span<const Node> sources);

// Of a node, over the distances in hops from the k other nodes that reach it, among n nodes.
enum class Closeness : uint8_t {
  kPlain,           // k / their sum
  kWassermanFaust,  // times k / (n - 1)
  kHarmonic,        // the sum of their inverses / (n - 1)
};
std::vector<double> closeness(Workers& workers, const Graph& graph, Closeness kind);

}  // namespace graft::algorithms
