#pragma once

// Centrality algorithms, which give each node a score.

#include <span>
#include <vector>

#include "algorithms/graph.h"

namespace graft::algorithms {

std::vector<double> weighted_degrees(Workers& workers, const Graph& graph);

// The options of PageRank (Brin and Page 1998) and its variants.
struct PageRankOptions {
  enum class Rule : uint8_t {
    // Ranks start as 1 / n and sum to 1. The rank of a node without outgoing relationships is spread over all nodes.
    // All iterations are run.
    kProbability,
    // Ranks start as 1 - damping, which counts as the first iteration. A node passes on the increase of its rank,
    // unless the increase is within the tolerance.
    kIncrements,
  };
  Rule rule = Rule::kIncrements;
  double damping = 0.85;
  int64_t iterations = 20;
  // Only for kIncrements.
  double tolerance = 1e-7;
  double added_degree = 0;        // added to each degree; ArticleRank (Li and Willett 2009) adds the average
  std::span<const Node> sources;  // the only nodes that start with a rank; empty: all
};
struct Ranks {
  std::vector<double> scores;
  int64_t iterations = 0;
  bool converged = false;
};
Ranks page_rank(Workers& workers, const Graph& graph, const Graph& incoming, const PageRankOptions& options);

// Eigenvector centrality (Bonacich 1972), by power iteration. The vector of scores has length 1. Each weight is divided
// by the total weight of its source node. Uses only the options `iterations`, `tolerance` and `sources`.
Ranks eigenvector(Workers& workers, const Graph& graph, const Graph& incoming, const PageRankOptions& options);

// Hubs and authorities (Kleinberg 1999). Each vector of scores has length 1, or is 0 if there are no relationships.
struct HitsScores {
  std::vector<double> authorities, hubs;
};
HitsScores hits(Workers& workers, const Graph& graph, const Graph& incoming, int64_t iterations);

// Brandes 2001, over the shortest paths that start at `sources`. Parallel relationships are different paths. In an
// undirected graph each path counts from both its ends.
std::vector<double> betweenness(Workers& workers, const Graph& graph, std::span<const Node> sources);

// The formula for a node's closeness. The graph has n nodes, of which k other nodes reach this node. Distances are
// counted in hops.
enum class Closeness : uint8_t {
  kPlain,           // k / the sum of the distances
  kWassermanFaust,  // kPlain * k / (n - 1)
  kHarmonic,        // the sum of the inverse distances / (n - 1)
};
std::vector<double> closeness(Workers& workers, const Graph& graph, Closeness kind);

}  // namespace graft::algorithms
