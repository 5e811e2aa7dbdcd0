#pragma once

// Clusters of points: Lloyd 1982.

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
  double min_change = 0.05;  // it ends when no more than this share of the points has moved
  bool spread = false;       // k-means++ (Arthur and Vassilvitskii 2007) draws the first centroids
  uint64_t seed = 0;
  Points centroids;  // the first k; empty: they are drawn
};
struct Clusters {
  Points centroids;
  std::vector<Node> of;          // by point
  std::vector<double> distance;  // by point, from its centroid
  double mean_distance = 0;      // the restart with the least is kept
};
Clusters k_means(Workers& workers, const Points& points, const KMeansOptions& options);

// Rousseeuw 1987, by point. It compares all pairs.
std::vector<double> silhouettes(Workers& workers, const Points& points, const Clusters& clusters);

}  // namespace graft::algorithms
