#include "algorithms/kmeans.h"

#include <atomic>
#include <cmath>
#include <limits>
#include <numeric>
#include <utility>

namespace graft::algorithms {
namespace {

constexpr double kFarthest = std::numeric_limits<double>::infinity();

double squared_distance(std::span<const double> a, std::span<const double> b) {
  WorkMeter::steps(a.size());
  return std::transform_reduce(a.begin(), a.end(), b.begin(), 0.0, std::plus<>(),
                               [](double x, double y) { return (x - y) * (x - y); });
}

Points draw_centroids(Workers& workers, const Points& points, const KMeansOptions& options, SplitMix random) {
  Points centroids{points.dimension};
  std::vector<double> chance = filled<double>(points.size(), 1);
  for (size_t c = 0; c < options.k; ++c) {
    WorkMeter::steps(chance.size());
    double left = random.fraction() * std::accumulate(chance.begin(), chance.end(), 0.0);
    size_t drawn = 0;
    while (drawn + 1 < chance.size() && left >= chance[drawn]) left -= chance[drawn++];
    centroids.coordinates.insert(centroids.coordinates.end(), points[drawn].begin(), points[drawn].end());
    chance[drawn] = 0;
    if (!options.spread) continue;
    workers.for_chunks(points.size(), kChunkNodes, [&](const Chunk& chunk) {
      for (Node v = chunk.begin; v < chunk.end; ++v)
        chance[v] = std::min(c == 0 ? kFarthest : chance[v], squared_distance(points[v], points[drawn]));
    });
  }
  return centroids;
}

// Returns how many points have moved.
Node assign_points(Workers& workers, const Points& points, Clusters* clusters) {
  std::atomic<Node> moved = 0;
  const Node k = clusters->centroids.size();
  workers.for_chunks(points.size(), 256, [&](const Chunk& chunk) {
    Node own = 0;
    for (Node v = chunk.begin; v < chunk.end; ++v) {
      std::pair<double, Node> nearest{kFarthest, 0};
      for (Node c = 0; c < k; ++c)
        nearest = std::min(nearest, {squared_distance(points[v], clusters->centroids[c]), c});
      own += std::exchange(clusters->of[v], nearest.second) == nearest.second ? 0 : 1;
    }
    moved += own;
  });
  return moved;
}

std::vector<double> cluster_sizes(const Clusters& clusters) {
  std::vector<double> sizes = filled<double>(clusters.centroids.size());
  for (const Node c : clusters.of) ++sizes[c];
  return sizes;
}

// The centroid of an empty cluster does not move.
void move_centroids(const Points& points, Clusters* clusters) {
  const size_t dimension = points.dimension;
  const std::vector<double> sizes = cluster_sizes(*clusters);
  std::vector<double> sums = filled<double>(sizes.size() * dimension);
  for (size_t v = 0; v < clusters->of.size(); ++v) {
    WorkMeter::steps(dimension);
    for (size_t i = 0; i < dimension; ++i) sums[clusters->of[v] * dimension + i] += points[v][i];
  }
  for (size_t i = 0; i < sums.size(); ++i) {
    if (const double size = sizes[i / dimension]; size > 0) clusters->centroids.coordinates[i] = sums[i] / size;
  }
}

}  // namespace

Clusters k_means(Workers& workers, const Points& points, const KMeansOptions& options) {
  const Node count = points.size();
  if (count < options.k) return {points, all_nodes(count), filled<double>(count)};
  Clusters best;
  for (size_t restart = 0; restart < options.restarts; ++restart) {
    Clusters found{options.centroids.size() > 0 ? options.centroids
                                                : draw_centroids(workers, points, options, {options.seed, restart}),
                   filled<Node>(count, kNoNode)};
    for (size_t i = 1; i <= options.iterations; ++i) {
      const Node moved = assign_points(workers, points, &found);
      move_centroids(points, &found);
      workers.progress(static_cast<double>(restart * options.iterations + i) /
                       static_cast<double>(options.restarts * options.iterations));
      if (moved <= options.min_change * count) break;
    }
    found.distance = tabulate<double>(
        count, [&](size_t v) { return std::sqrt(squared_distance(points[v], found.centroids[found.of[v]])); });
    found.mean_distance = std::accumulate(found.distance.begin(), found.distance.end(), 0.0) / count;
    if (restart == 0 || found.mean_distance < best.mean_distance) best = std::move(found);
  }
  return best;
}

std::vector<double> silhouettes(Workers& workers, const Points& points, const Clusters& clusters) {
  const std::vector<double> sizes = cluster_sizes(clusters);
  std::vector<double> scores = filled<double>(points.size());
  workers.for_chunks(points.size(), 16, [&](const Chunk& chunk) {
    for (Node v = chunk.begin; v < chunk.end; ++v) {
      const Node own = clusters.of[v];
      if (sizes[own] < 2) continue;
      std::vector<double> sums = filled<double>(sizes.size());
      for (size_t w = 0; w < scores.size(); ++w)
        sums[clusters.of[w]] += std::sqrt(squared_distance(points[v], points[w]));
      const double inside = sums[own] / (sizes[own] - 1);
      double outside = kFarthest;
      for (Node c = 0; c < sizes.size(); ++c) {
        if (c != own && sizes[c] > 0) outside = std::min(outside, sums[c] / sizes[c]);
      }
      if (outside != kFarthest && outside != inside) scores[v] = (outside - inside) / std::max(outside, inside);
    }
  });
  return scores;
}

}  // namespace graft::algorithms
