#include <fmt/format.h>

#include <cmath>
#include <limits>
#include <map>
#include <numeric>

#include "algorithms/kmeans.h"
#include "gds/algorithm.h"
#include "gds/scaler.h"

namespace graft::cypher::gds {
namespace {

using algorithms::Points;

constexpr uint64_t kAssumedListBytes = 128 * sizeof(double);  // an estimate does not see the properties

Points seed_centroids(Config& config, size_t k) {
  const Value given = config.any("seedCentroids", Value::list({}));
  const auto require = [](bool holds) {
    if (!holds) refuse("`seedCentroids` must be `k` lists of finite numbers, all of one length.");
  };
  require(given.type() == ValueType::kList && (given.list_size() == 0 || given.list_size() == k));
  Points centroids;
  for (const Value& centroid : given.items()) {
    require(centroid.type() == ValueType::kList && centroid.list_size() > 0 &&
            centroid.list_size() == given.items()[0].list_size());
    centroids.dimension = centroid.list_size();
    for (const Value& x : centroid.items()) {
      require(x.is_number() && std::isfinite(x.as_number()));
      centroids.coordinates.push_back(x.as_number());
    }
  }
  return centroids;
}

struct ScoredClusters : algorithms::Clusters {
  std::vector<double> silhouettes;  // empty: they were not asked for

  graph::Map summary() const {
    std::vector<double> sizes = algorithms::filled<double>(centroids.size());
    for (const Node cluster : of) ++sizes[cluster];
    std::erase(sizes, 0.0);
    const Column column = Column::of(centroids.coordinates).as_lists(centroids.size(), centroids.dimension);
    graph::List lists;
    for (Node c = 0; c < centroids.size(); ++c) lists.push_back(value_at(column, c));
    const double sum = std::accumulate(silhouettes.begin(), silhouettes.end(), 0.0);
    return {{"communityDistribution", size_distribution(std::move(sizes))},
            {"centroids", Value::list(std::move(lists))},
            {"averageDistanceToCentroid", Value::floating(mean_distance)},
            {"averageSilhouette", Value::floating(of.empty() ? 0 : sum / static_cast<double>(of.size()))}};
  }
};

Computation configure_kmeans(Config& config) {
  algorithms::KMeansOptions options{.k = config.count("k", 10, 1),
                                    .iterations = config.count("maxIterations", 10, 1),
                                    .restarts = config.count("numberOfRestarts", 1, 1),
                                    .min_change = config.number("deltaThreshold", 0.05, kUnit),
                                    .spread = config.choice("initialSampler", {"UNIFORM", "KMEANS++"}) == 1,
                                    .seed = config.seed("randomSeed")};
  options.centroids = seed_centroids(config, options.k);
  const auto run = [options, name = config.text("nodeProperty", true),
                    scored = config.flag("computeSilhouette")](const Input& in) {
    const Node nodes = in.selection.nodes();
    const std::shared_ptr<const Column> column = in.selection.complete_property(name);
    const Points points{
        nodes == 0 ? options.centroids.dimension : column->end(0),
        algorithms::tabulate<double>(column->begin(nodes), [&](size_t i) { return column->number(i); })};
    if (options.centroids.size() > 0 && options.centroids.dimension != points.dimension)
      refuse(fmt::format("Each of the `seedCentroids` must have {} numbers, as `{}` has.", points.dimension, name));
    const auto found =
        std::make_shared<ScoredClusters>(ScoredClusters{algorithms::k_means(in.workers, points, options), {}});
    if (scored) found->silhouettes = algorithms::silhouettes(in.workers, points, *found);
    Outcome outcome = node_values(Column::of(std::vector<int64_t>(found->of.begin(), found->of.end())),
                                  [found] { return found->summary(); });
    outcome.rows = rows_for(algorithms::all_nodes(nodes), [&selection = in.selection, found, scored](Node v) {
      return Row{selection.id(v), count_value(found->of[v]), Value::floating(found->distance[v]),
                 Value::floating(scored ? found->silhouettes[v] : -1)};
    });
    return outcome;
  };
  return {run, 48 + kAssumedListBytes};
}

// Appends a scaled array for each position in the property's lists, and returns the statistics by position.
Value scale_property(const Selection& selection, const std::string& name, const Scaler& scaler,
                     std::vector<std::vector<double>>* scaled) {
  const std::shared_ptr<const Column> column = selection.property(name);
  size_t width = 0;
  for (Node v = 0; v < selection.nodes(); ++v) {
    const size_t length = column->end(v) - column->begin(v);
    if (length != 0 && width != 0 && length != width)
      refuse(fmt::format("The property `{}` has {} numbers for node {}, but {} for others.", name, length,
                         selection.ids()[v], width));
    width = std::max(width, length);
  }
  std::map<std::string, graph::List> statistics;
  for (size_t i = 0; i < width; ++i) {
    scaled->push_back(algorithms::tabulate<double>(selection.nodes(), [&](size_t at) {
      const auto v = static_cast<Node>(at);
      return is_missing(*column, v) ? std::numeric_limits<double>::quiet_NaN() : column->number(column->begin(v) + i);
    }));
    for (const auto& [key, value] : scaler.scale(scaled->back())) statistics[key].push_back(value);
  }
  graph::Map lists;
  for (auto& [key, values] : statistics) lists.emplace_back(key, Value::list(std::move(values)));
  return Value::map(std::move(lists));
}

Computation configure_scaling(Config& config) {
  const Names names = config.names("nodeProperties", {});
  if (names.empty()) refuse("`nodeProperties` must name at least one property.");
  config.any("scaler", std::nullopt);
  const auto run = [names, scaler = Scaler(config)](const Input& in) {
    std::vector<std::vector<double>> scaled;
    graph::Map statistics;
    for (const std::string& name : names)
      statistics.emplace_back(name, scale_property(in.selection, name, scaler, &scaled));
    const size_t width = scaled.size();
    auto by_node = algorithms::tabulate<double>(in.selection.nodes() * width,
                                                [&](size_t i) { return scaled[i % width][i / width]; });
    return node_values(Column::of(std::move(by_node)).as_lists(in.selection.nodes(), width),
                       [statistics] { return graph::Map{{"scalerStatistics", Value::map(statistics)}}; });
  };
  return {run, 2 * kAssumedListBytes * names.size()};
}

}  // namespace

std::vector<Algorithm> property_algorithms() {
  return {
      {.name = "kmeans",
       .description = "Clusters of nodes whose vectors are close.",
       .stream = "nodeId, communityId, distanceFromCentroid :: FLOAT, silhouette :: FLOAT",
       .summary = "communityDistribution :: MAP, centroids :: LIST<LIST<FLOAT>>, averageDistanceToCentroid :: FLOAT, "
                  "averageSilhouette :: FLOAT",
       .configure = configure_kmeans},
      {.name = "scaleProperties",
       .description = "Some properties of each node, scaled and joined into one list.",
       .stream = "nodeId, scaledProperty :: LIST<FLOAT>",
       .summary = "scalerStatistics :: MAP",
       .configure = configure_scaling},
  };
}

}  // namespace graft::cypher::gds
