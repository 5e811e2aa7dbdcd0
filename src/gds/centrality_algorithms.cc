#include "algorithms/centrality.h"
#include "gds/algorithm.h"
#include "gds/native_projection.h"
#include "gds/scaler.h"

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

enum class Rank : uint8_t { kPage, kArticle, kEigenvector };

Computation configure_rank(Config& config, Rank kind) {
  const algorithms::PageRankOptions given{
      .damping = kind == Rank::kEigenvector ? 1 : config.number("dampingFactor", 0.85, {0, 1, false, true}),
      .iterations = config.integer("maxIterations", 20, 1),
      .tolerance = config.number("tolerance", 1e-7, kNotNegative)};
  const auto run = [given, kind, ids = config.node_ids("sourceNodes"), scaler = Scaler(config)](const Input& in) {
    const std::vector<Node> sources = in.selection.node_set(ids, "sourceNodes");
    const algorithms::Graph graph = in.outgoing();
    algorithms::PageRankOptions options = given;
    options.sources = sources;
    if (kind == Rank::kArticle)
      options.added_degree = static_cast<double>(graph.targets.size()) / std::max<Node>(graph.nodes(), 1);
    const auto kernel = kind == Rank::kEigenvector ? algorithms::eigenvector : algorithms::page_rank;
    algorithms::Ranks ranks = kernel(in.workers, graph, in.incoming(), options);
    scaler.scale(ranks.scores);
    return centrality_outcome(std::move(ranks.scores), {{"ranIterations", Value::integer(ranks.iterations)},
                                                        {"didConverge", Value::boolean(ranks.converged)}});
  };
  return {run, 40, 4};
}

Computation configure_hits(Config& config) {
  constexpr int64_t kStepsPerIteration = 4;  // GDS reports the supersteps of its Pregel program as ranIterations
  const int64_t iterations = config.integer("hitsIterations", 20, 1);
  config.choice("partitioning", {"AUTO", "RANGE", "DEGREE"});  // only a hint
  Names names{"auth", "hub"};
  for (std::string& name : names) {
    const std::string key = name + "Property";
    if (std::string given = config.text(key); !given.empty()) name = std::move(given);
    config.note(key, Value::string(name));
  }
  if (names[0] == names[1]) refuse("authProperty and hubProperty must be different.");
  const auto run = [iterations, names](const Input& in) {
    algorithms::HitsScores scores = algorithms::hits(in.workers, in.outgoing(), in.incoming(), iterations);
    Outcome outcome = node_values(Column::of(std::move(scores.authorities)), [iterations] {
      return graph::Map{{"ranIterations", Value::integer(kStepsPerIteration * iterations)},
                        {"didConverge", Value::boolean(false)}};
    });
    const auto hubs = std::make_shared<Column>(Column::of(std::move(scores.hubs)));
    outcome.further_values = {hubs};
    outcome.rows = rows_for(algorithms::all_nodes(in.selection.nodes()), [&selection = in.selection, names,
                                                                          authorities = outcome.values, hubs](Node v) {
      return Row{selection.id(v), Value::map({{names[0], value_at(*authorities, v)}, {names[1], value_at(*hubs, v)}})};
    });
    return outcome;
  };
  return {run, 28, 4, names};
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
          "pageRank", "The PageRank of each node.", Weights::kNegativeAsZero,
          [](Config& config) { return configure_rank(config, Rank::kPage); }, true),
      scores(
          "articleRank", "PageRank in which nodes with few relationships count for less.", Weights::kNegativeAsZero,
          [](Config& config) { return configure_rank(config, Rank::kArticle); }, true),
      scores(
          "eigenvector", "Each node's entry in the leading eigenvector of the graph.", Weights::kNegativeAsZero,
          [](Config& config) { return configure_rank(config, Rank::kEigenvector); }, true),
      {.name = "hits",
       .description = "Each node's scores as an authority and as a hub.",
       .stream = "nodeId, values :: MAP",
       .summary = "ranIterations, didConverge :: BOOLEAN",
       .without = {"postProcessingMillis"},
       .configure = configure_hits},
      scores("degree", "The number or weight of each node's relationships.", Weights::kNegativeAsZero,
             configure_degree),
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
