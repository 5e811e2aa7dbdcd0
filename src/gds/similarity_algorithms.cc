#include <fmt/format.h>

#include <cmath>

#include "algorithms/embeddings.h"
#include "algorithms/similarity.h"
#include "gds/algorithm.h"

namespace graft::cypher::gds {
namespace {

using algorithms::Metric;

constexpr int64_t kMaxDimension = 1 << 16;

Value similarity_distribution(const std::vector<double>& scores) {
  graph::Map map = distribution(scores, {10, 50, 100, 250, 500, 750, 900, 950, 990, 1000}, false).as_map();
  const double mean = std::ranges::find(map, "mean", &graph::Map::value_type::first)->second.as_float();
  double squares = 0;
  for (const double score : scores) squares += (score - mean) * (score - mean);
  map.emplace_back("stdDev",
                   Value::floating(scores.empty() ? 0 : std::sqrt(squares / static_cast<double>(scores.size()))));
  return Value::map(std::move(map));
}

// best: if not 0, only so many pairs in all, the most or the least similar first.
Outcome similarity_outcome(const Selection& selection, algorithms::Matches matches, size_t best = 0,
                           bool least = false) {
  const auto pairs = std::make_shared<algorithms::EdgeList>();
  const algorithms::Graph lists = matches.lists.graph();
  for (Node v = 0; v < lists.nodes(); ++v) pairs->sources.insert(pairs->sources.end(), lists.neighbours(v).size(), v);
  pairs->targets = std::move(matches.lists.targets);
  pairs->columns = std::move(matches.lists.columns);
  if (best != 0) {
    const std::vector<double>& scores = pairs->columns[0];
    auto order = algorithms::tabulate<size_t>(scores.size(), std::identity());
    std::stable_sort(order.begin(), order.end(), algorithms::metered([&](size_t a, size_t b) {
                       return least ? scores[a] < scores[b] : scores[a] > scores[b];
                     }));
    const auto pick = [&]<class T>(const std::vector<T>& all) {
      return algorithms::tabulate<T>(std::min(best, all.size()), [&](size_t i) { return all[order[i]]; });
    };
    *pairs = {pick(pairs->sources), pick(pairs->targets), {pick(scores)}};
  }
  const auto rows = [&selection, pairs, i = size_t{0}](Row* row) mutable {
    if (i == pairs->sources.size()) return false;
    *row = {selection.id(pairs->sources[i]), selection.id(pairs->targets[i]), Value::floating(pairs->columns[0][i])};
    ++i;
    return true;
  };
  graph::Map summary{{"nodesCompared", count_value(matches.nodes_compared)},
                     {"similarityPairs", count_value(pairs->sources.size())},
                     {"ranIterations", Value::integer(matches.iterations)},
                     {"didConverge", Value::boolean(matches.converged)},
                     {"nodePairsConsidered", count_value(matches.pairs_compared)}};
  return {rows, [pairs, summary]() mutable {
            summary.emplace_back("similarityDistribution", similarity_distribution(pairs->columns[0]));
            return summary;
          }};
}

// The keys of the filtered algorithms: each is a label, a node, or a list of nodes.
class PairChoice {
 public:
  PairChoice(Config& config, bool filtered)
      : sources_(filtered ? config.any(kSourceKey) : Value()), targets_(filtered ? config.any(kTargetKey) : Value()) {}
  algorithms::PairFilter in(const Selection& selection) const {
    return {chosen(selection, sources_, kSourceKey), chosen(selection, targets_, kTargetKey)};
  }

 private:
  static constexpr std::string_view kSourceKey = "sourceNodeFilter", kTargetKey = "targetNodeFilter";

  static std::vector<bool> chosen(const Selection& selection, const Value& given, std::string_view key) {
    if (given.is_null()) return {};
    if (given.type() == ValueType::kString) return selection.with_label(std::string(given.as_string()));
    std::vector<bool> has(selection.nodes());
    for (const Value& id : given.type() == ValueType::kList ? given.items() : std::span(&given, 1))
      has[selection.node(id_in(id, key), key)] = true;
    return has;
  }

  Value sources_, targets_;
};

Computation configure_node_similarity(Config& config, bool filtered) {
  constexpr size_t kDefaultK = 10;
  const size_t top = config.count("topK", kDefaultK, 1), bottom = config.count("bottomK", kDefaultK, 1);
  const size_t top_n = config.count("topN", 0, 0), bottom_n = config.count("bottomN", 0, 0);
  // Clients send both topK and bottomK with their defaults, so the presence of a key does not decide.
  const bool least = bottom != kDefaultK || (config.has("bottomK") && !config.has("topK"));
  if (least && top != kDefaultK) refuse("Give either `topK` or `bottomK`, not both.");
  if (top_n != 0 && bottom_n != 0) refuse("Give either `topN` or `bottomN`, not both.");
  const algorithms::NeighbourhoodOptions options{
      .metric = static_cast<Metric>(config.choice("similarityMetric", {"JACCARD", "OVERLAP", "COSINE"})),
      .min_degree = config.count("degreeCutoff", 1, 1),
      .max_degree = config.count("upperDegreeCutoff", Config::kMaxCount, 1),
      .cutoff = config.number("similarityCutoff", 1e-42, kUnit),
      .per_node = least ? bottom : top,
      .least_similar = least};
  if (options.max_degree < options.min_degree) refuse("`upperDegreeCutoff` must not be below `degreeCutoff`.");
  config.any("useComponents", Value::boolean(false));  // a hint: only nodes with a common neighbour are compared anyway
  const auto run = [options, top_n, bottom_n, pairs = PairChoice(config, filtered)](const Input& in) {
    return similarity_outcome(
        in.selection, algorithms::similar_neighbourhoods(in.workers, in.outgoing(), options, pairs.in(in.selection)),
        top_n + bottom_n, bottom_n != 0);
  };
  return {run, 48 + 16 * options.per_node, 8};
}

using NamedMetrics = std::vector<std::pair<std::string, std::optional<Metric>>>;

// `nodeProperties` is 'a', {a: 'COSINE'}, or a list of either form.
NamedMetrics read_metrics(Config& config) {
  const Names names{"JACCARD", "OVERLAP", "COSINE", "EUCLIDEAN", "PEARSON", "DEFAULT"};
  const Value given = config.any("nodeProperties", std::nullopt);
  NamedMetrics metrics;
  for (const Value& item : given.type() == ValueType::kList ? given.items() : std::span(&given, 1)) {
    if (item.type() != ValueType::kMap) {
      for (const std::string& name : names_in(item, "nodeProperties")) metrics.emplace_back(name, std::nullopt);
      continue;
    }
    for (const auto& [name, metric] : item.as_map()) {
      const size_t chosen = choose(metric, names, "nodeProperties");
      metrics.emplace_back(name,
                           names[chosen] == "DEFAULT" ? std::nullopt : std::optional(static_cast<Metric>(chosen)));
    }
  }
  if (metrics.empty()) refuse("`nodeProperties` must name at least one property.");
  return metrics;
}

Computation configure_knn(Config& config, bool filtered) {
  const algorithms::NearestOptions options{.per_node = config.count("topK", 10, 1),
                                           .cutoff = config.number("similarityCutoff", 0, kUnit),
                                           .iterations = config.integer("maxIterations", 100, 1),
                                           .sample_rate = config.number("sampleRate", 0.5, {0, 1, true}),
                                           .min_change = config.number("deltaThreshold", 0.001, kUnit),
                                           .random_joins = config.count("randomJoins", 10, 0),
                                           .seed = config.seed("randomSeed")};
  config.number("perturbationRate", 0, kUnit);
  config.choice("initialSampler", {"UNIFORM", "RANDOMWALK"});
  if (filtered) config.flag("seedTargetNodes");  // lists are filled with targets anyway
  const auto run = [options, metrics = read_metrics(config), pairs = PairChoice(config, filtered)](const Input& in) {
    std::vector<std::shared_ptr<const Column>> held;
    std::vector<algorithms::Feature> features;
    for (const auto& [name, chosen] : metrics) {
      std::shared_ptr<const Column> column = in.selection.property(name);
      const Metric metric = !column->of_lists()
                                ? Metric::kEuclidean
                                : chosen.value_or(column->of_floats ? Metric::kCosine : Metric::kJaccard);
      if (metric != Metric::kJaccard && metric != Metric::kOverlap) column = in.selection.complete_property(name);
      features.push_back({held.emplace_back(column).get(), metric});
    }
    return similarity_outcome(in.selection, algorithms::nearest_neighbours(in.workers, in.selection.nodes(), features,
                                                                           options, pairs.in(in.selection)));
  };
  return {run, 64 * std::max<uint64_t>(options.per_node, 16)};
}

Computation configure_fast_rp(Config& config) {
  algorithms::FastRpOptions given{.dimension = config.count("embeddingDimension", std::nullopt, 1, kMaxDimension),
                                  .self_influence = config.number("nodeSelfInfluence", 0),
                                  .normalization = config.number("normalizationStrength", 0, {-4, 4}),
                                  .seed = config.seed("randomSeed")};
  const Value weights =
      config.any("iterationWeights", Value::list({Value::floating(0), Value::floating(1), Value::floating(1)}));
  if (weights.type() != ValueType::kList || !std::ranges::all_of(weights.items(), &Value::is_number))
    refuse("`iterationWeights` must be a list of numbers.");
  given.iteration_weights.clear();
  for (const Value& weight : weights.items()) given.iteration_weights.push_back(weight.as_number());
  if (given.iteration_weights.empty() && given.self_influence == 0)
    refuse("`iterationWeights` must not be empty unless `nodeSelfInfluence` is set.");
  given.property_dimension =
      static_cast<size_t>(config.number("propertyRatio", 0, kUnit) * static_cast<double>(given.dimension));
  const Names names = config.names("featureProperties", {});
  if (given.property_dimension > 0 && names.empty()) refuse("A `propertyRatio` above 0 needs `featureProperties`.");
  const auto run = [given, names](const Input& in) {
    std::vector<std::shared_ptr<const Column>> held;
    std::vector<const Column*> features;
    for (const std::string& name : names)
      features.push_back(held.emplace_back(in.selection.complete_property(name)).get());
    algorithms::FastRpOptions options = given;
    options.features = features;
    return node_values(algorithms::fast_rp(in.workers, in.outgoing(), in.selection.ids(), options));
  };
  return {run, 8 + 12 * given.dimension};
}

Computation configure_node2vec(Config& config) {
  constexpr Interval kFactor{1e-100, 1e100};
  const algorithms::Node2VecOptions options{
      .dimension = config.count("embeddingDimension", 128, 1, kMaxDimension),
      .walk_length = config.count("walkLength", 80, 2),
      .walks_per_node = config.count("walksPerNode", 10, 1),
      .window = config.count("windowSize", 10, 2),
      .negative_samples = config.count("negativeSamplingRate", 5, 1),
      .return_factor = config.number("returnFactor", 1, kFactor),
      .in_out_factor = config.number("inOutFactor", 1, kFactor),
      .positive_sampling = config.number("positiveSamplingFactor", 0.001, {0, 1, true}),
      .negative_exponent = config.number("negativeSamplingExponent", 0.75, kUnit),
      .first_learning_rate = config.number("initialLearningRate", 0.025, kPositive),
      .last_learning_rate = config.number("minLearningRate", 0.0001, kPositive),
      .epochs = config.count("iterations", 1, 1),
      .unit_start = config.choice("embeddingInitializer", {"NORMALIZED", "UNIFORM"}) == 0,
      .seed = config.seed("randomSeed")};
  config.integer("walkBufferSize", 1000, 1);
  const auto run = [options](const Input& in) {
    algorithms::TrainedEmbeddings trained = algorithms::node2vec(in.workers, in.outgoing(), options);
    graph::List losses;
    for (const double loss : trained.losses) losses.push_back(Value::floating(loss));
    return node_values(std::move(trained.vectors),
                       [losses] { return graph::Map{{"lossPerIteration", Value::list(losses)}}; });
  };
  return {run, 96 + 12 * options.dimension, 8};
}

}  // namespace

std::vector<Algorithm> similarity_algorithms() {
  constexpr std::string_view kPairs = "node1, node2, similarity :: FLOAT",
                             kEmbedding = "nodeId, embedding :: LIST<FLOAT>";
  const auto by_neighbours = [&](bool filtered) {
    return Algorithm{.name = filtered ? "nodeSimilarity.filtered" : "nodeSimilarity",
                     .description = "For each node, those with the most similar neighbours.",
                     .results = Results::kSimilarities,
                     .stream = kPairs,
                     .summary = "nodesCompared, similarityDistribution :: MAP",
                     .weights = Weights::kNotNegative,
                     .configure = [filtered](Config& config) { return configure_node_similarity(config, filtered); }};
  };
  const auto by_properties = [&](bool filtered) {
    return Algorithm{
        .name = filtered ? "knn.filtered" : "knn",
        .description = "For each node, approximately those with the most similar properties.",
        .results = Results::kSimilarities,
        .stream = kPairs,
        .summary =
            "ranIterations, didConverge :: BOOLEAN, nodePairsConsidered, nodesCompared, similarityDistribution :: MAP",
        .configure = [filtered](Config& config) { return configure_knn(config, filtered); }};
  };
  return {
      by_neighbours(false),
      by_neighbours(true),
      by_properties(false),
      by_properties(true),
      {.name = "fastRP",
       .description = "An embedding of each node, by random projection.",
       .stream = kEmbedding,
       .summary = "nodeCount",
       .weights = Weights::kNotNegative,
       .configure = configure_fast_rp},
      {.name = "node2vec",
       .description = "An embedding of each node, learned from random walks.",
       .stream = kEmbedding,
       .summary = "nodeCount, lossPerIteration :: LIST<FLOAT>",
       .weights = Weights::kNotNegative,
       .configure = configure_node2vec},
  };
}

}  // namespace graft::cypher::gds
