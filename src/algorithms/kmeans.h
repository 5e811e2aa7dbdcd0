#pragma once

// Divides points into clusters with k-means (Lloyd 1982).

#include <span>
#include <vector>

#include "algorithms/workers.h"

namespace graft::algorithms {

struct Points {
  size_t dimension = 1;
  std::vector<double> coordinates;

  Node size() const { return static_cast<Node>(coordinates.size() / dimension); }
  std::span<const double> operator[](size_t i) const { return {coordinates.data() + i * dimension, dimension}; }
};

struct KMeansOptions {
  size_t k = 10;  // with fewer points, each is a cluster
  size_t iterations = 10, restarts = 1;
  double min_change = 0.05;  // iteration ends when at most this share of the points has changed cluster
  bool spread = false;       // k-means++ (Arthur and Vassilvitskii 2007) draws the first centroids
  uint64_t seed = 0;
  Points centroids;  // the k initial centroids; empty: they are chosen at random
};
struct Clusters {
  Points centroids;
  std::vector<Node> of;          // each point's cluster
  std::vector<double> distance;  // each point's distance from its centroid
  double mean_distance = 0;      // the restart with the lowest mean distance is kept
};
Clusters k_means(Workers& workers, const Points& points, const KMeansOptions& options);

// Returns each point's silhouette (Rousseeuw 1987). Compares all pairs of points, so the time is quadratic.
std::vector<double> silhouettes(Workers& workers, const Points& points, const Clusters& clusters);

}  // namespace graft::algorithms
