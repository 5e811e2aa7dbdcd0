#include <cmath>
#include <numeric>

#include "algorithms/centrality.h"
#include "gds/algorithm.h"
#include "gds/native_projection.h"

namespace graft::cypher::gds {
namespace {

Outcome centrality_outcome(std::vector<double> scores, graph::Map summary = {}) {
  Outcome outcome = node_values(Column::of(std::move(scores)));
  outcome.summary = [values = outcome.values, summary = std::move(summary)]() mutable {
    summary.emplace_back("centralityDistribution", distribution(values->floats, {500, 750, 900, 950, 990, 999}, false));
    return summary;
  };
  return outcome;
}

enum class Scaler : uint8_t { kNone, kMinMax, kMax, kMean, kLog, kStdScore, kCenter, kL1Norm, kL2Norm };

Scaler read_scaler(Config& config) {
  const Names names{"NONE", "MINMAX", "MAX", "MEAN", "LOG", "STDSCORE", "CENTER", "L1NORM", "L2NORM"};
  const Value given = config.any("scaler");
  if (given.type() != ValueType::kMap) return static_cast<Scaler>(config.choice("scaler", names));
  Config inner(given);
  const auto scaler = static_cast<Scaler>(inner.choice("type", names));
  inner.finish();
  return scaler;
}

void scale_scores(Scaler scaler, std::vector<double>* scores) {
  if (scaler == Scaler::kNone || scores->empty()) return;
  const auto [low, high] = std::ranges::minmax(*scores);
  const auto count = static_cast<double>(scores->size());
  const double sum = std::accumulate(scores->begin(), scores->end(), 0.0), mean = sum / count;
  const auto length_from = [&](double origin) {
    double squares = 0;
    for (const double score : *scores) squares += (score - origin) * (score - origin);
    return std::sqrt(squares);
  };
  const auto rescale = [&](double origin, double unit) {
    for (double& score : *scores) score = unit < 1e-15 ? 0 : (score - origin) / unit;
  };
  switch (scaler) {
    case Scaler::kMinMax: return rescale(low, high - low);
    case Scaler::kMax: return rescale(0, high);
    case Scaler::kMean: return rescale(mean, high - low);
    case Scaler::kStdScore: return rescale(mean, length_from(mean) / std::sqrt(count));
    case Scaler::kCenter: return rescale(mean, 1);
    case Scaler::kL1Norm: return rescale(0, sum);
    case Scaler::kL2Norm: return rescale(0, length_from(0));
    default:
      for (double& score : *scores) score = std::log(score);
  }
}

Computation configure_rank(Config& config, bool article) {
  const algorithms::PageRankOptions given{.damping = config.number("dampingFactor", 0.85, {0, 1, false, true}),
                                          .iterations = config.integer("maxIterations", 20, 1),
                                          .tolerance = config.number("tolerance", 1e-7, kNotNegative)};
  const auto run = [given, article, ids = config.node_ids("sourceNodes"),
                    scaler = read_scaler(config)](const Input& in) {
    std::vector<Node> sources;
    for (const uint64_t id : ids) sources.push_back(in.selection.node(id, "sourceNodes"));
    const algorithms::Graph graph = in.outgoing();
    algorithms::PageRankOptions options = given;
    options.sources = sources;
    if (article) options.added_degree = static_cast<double>(graph.targets.size()) / std::max<Node>(graph.nodes(), 1);
    algorithms::Ranks ranks = algorithms::page_rank(in.workers, graph, in.incoming(), options);
    scale_scores(scaler, &ranks.scores);
    return centrality_outcome(std::move(ranks.scores), {{"ranIterations", Value::integer(ranks.iterations)},
                                                        {"didConverge", Value::boolean(ranks.converged)}});
  };
  return {run, 40, 4};
}

Computation configure_degree(Config& config) {
  const auto orientation = static_cast<Orientation>(config.choice("orientation", orientation_names()));
  return {[orientation](const Input& in) {
    std::vector<double> degrees =
        algorithms::weighted_degrees(in.workers, orientation == Orientation::kReverse ? in.incoming() : in.outgoing());
    if (orientation == Orientation::kUndirected) {
      const std::vector<double> incoming = algorithms::weighted_degrees(in.workers, in.incoming());
      std::ranges::transform(degrees, incoming, degrees.begin(), std::plus<>());
    }
    return centrality_outcome(std::move(degrees));
  }};
}

Computation configure_betweenness(Config& config) {
  const size_t sample = config.count("samplingSize", Config::kMaxInteger, 1, Config::kMaxInteger);
  if (!config.has("samplingSize")) config.note("samplingSize", Value());
  const auto run = [sample, seed = config.seed("samplingSeed")](const Input& in) {
    const Node nodes = in.selection.nodes();
    std::vector<Node> sources = algorithms::all_nodes(nodes);
    if (sample < nodes) {
      algorithms::SplitMix random(seed, 0);
      for (Node i = 0; i < sample; ++i) std::swap(sources[i], sources[i + random.below(nodes - i)]);
      sources.resize(sample);
    }
    std::vector<double> scores = algorithms::betweenness(in.workers, in.outgoing(), sources);
    if (in.selection.undirected()) {
      for (double& score : scores) score /= 2;
    }
    return centrality_outcome(std::move(scores));
  };
  return {run, 64, 4};
}

Computation closeness_of_kind(algorithms::Closeness kind) {
  return {
      [kind](const Input& in) { return centrality_outcome(algorithms::closeness(in.workers, in.outgoing(), kind)); },
      128};
}

}  // namespace

std::vector<Algorithm> centrality_algorithms() {
  using algorithms::Closeness;
  const auto scores = [](std::string name, std::string description, Weights weights,
                         std::function<Computation(Config&)> configure, bool iterates = false) {
    return Algorithm{.name = std::move(name),
                     .description = std::move(description),
                     .stream = "nodeId, score :: FLOAT",
                     .summary = iterates ? "ranIterations, didConverge :: BOOLEAN, centralityDistribution :: MAP"
                                         : "centralityDistribution :: MAP",
                     .weights = weights,
                     .configure = std::move(configure)};
  };
  return {
      scores(
          "pageRank", "The PageRank of each node.", Weights::kNotNegative,
          [](Config& config) { return configure_rank(config, false); }, true),
      scores(
          "articleRank", "PageRank in which nodes with few relationships count for less.", Weights::kNotNegative,
          [](Config& config) { return configure_rank(config, true); }, true),
      scores("degree", "The number or weight of each node's relationships.", Weights::kNotNegative, configure_degree),
      scores("betweenness", "How many shortest paths pass through each node.", Weights::kNotNegative,
             configure_betweenness),
      scores("closeness", "The inverse of each node's mean distance from the others.", Weights::kNone,
             [](Config& config) {
               return closeness_of_kind(config.flag("useWassermanFaust") ? Closeness::kWassermanFaust
                                                                         : Closeness::kPlain);
             }),
      scores("closeness.harmonic", "The mean of each node's inverse distances from the others.", Weights::kNone,
             [](Config&) { return closeness_of_kind(Closeness::kHarmonic); }),
  };
}

}  // namespace graft::cypher::gds
