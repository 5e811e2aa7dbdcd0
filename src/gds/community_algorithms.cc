#include <fmt/format.h>

#include <numeric>

#include "algorithms/communities.h"
#include "algorithms/components.h"
#include "algorithms/triangles.h"
#include "gds/algorithm.h"

namespace graft::cypher::gds {
namespace {

using algorithms::tabulate;

// The initial communities, read from `seedProperty`. Each node without a value gets a new community number.
class Seeds {
 public:
  Seeds(const Selection& selection, const std::string& name) {
    constexpr int64_t kHighest = int64_t{1} << 62;
    if (name.empty()) return;
    column_ = selection.property(name);
    if (column_->of_floats || column_->of_lists())
      refuse(fmt::format("The `seedProperty` `{}` must hold integers.", name));
    for (Node v = 0; v < selection.nodes(); ++v) {
      const int64_t seed = column_->integers[v];
      if (seed != Column::kNoInteger && (seed < 0 || seed > kHighest))
        refuse(fmt::format("The `seedProperty` `{}` of node {} is {}, but must be from 0 to 2^62.", name,
                           selection.ids()[v], seed));
      unused_ = std::max(unused_, seed + 1);
    }
    order_ = algorithms::all_nodes(selection.nodes());
    std::sort(order_.begin(), order_.end(),
              algorithms::metered([&](Node a, Node b) { return std::pair(of(a), a) < std::pair(of(b), b); }));
  }

  bool given() const { return column_ != nullptr; }
  int64_t of(Node v) const { return column_->integers[v] == Column::kNoInteger ? unused_ + v : column_->integers[v]; }
  Node at_rank(Node rank) const { return order_[rank]; }

  // Maps each node to the first node with the same seed or, with `as_ranks`, to that node's position in order_. The
  // result is empty without seeds.
  std::vector<Node> groups(bool as_ranks) const {
    std::vector<Node> group = algorithms::filled<Node>(order_.size());
    for (Node rank = 0, first = 0; rank < order_.size(); ++rank) {
      WorkMeter::steps(1);
      if (of(order_[rank]) != of(order_[first])) first = rank;
      group[order_[rank]] = as_ranks ? first : order_[first];
    }
    return group;
  }

  // Returns each node's community id. `parts` maps each node to the first node of its part. A seed goes to the part
  // that has most of the seed's nodes. A part that gets several seeds takes the smallest or, with `commonest`, the most
  // frequent.
  std::vector<int64_t> name(const std::vector<Node>& parts, bool commonest) const {
    if (!given()) return {parts.begin(), parts.end()};
    std::vector<int64_t> names = algorithms::filled<int64_t>(parts.size(), -1);
    std::vector<double> support = algorithms::filled<double>(parts.size());
    algorithms::Tally members(parts.size());
    for (size_t rank = 0; rank < order_.size() && of(order_[rank]) < unused_;) {
      const int64_t seed = of(order_[rank]);
      for (; rank < order_.size() && of(order_[rank]) == seed; ++rank) {
        WorkMeter::steps(1);
        members.expect(1);
        members.add(parts[order_[rank]], 1);
      }
      std::pair<double, Node> most{0, 0};
      members.drain([&](Node part, double count) { most = std::max(most, {count, part}); });
      const auto [count, part] = most;
      if (names[part] >= 0 && (!commonest || count <= support[part])) continue;
      names[part] = seed;
      support[part] = count;
    }
    return tabulate<int64_t>(parts.size(),
                             [&](size_t v) { return names[parts[v]] < 0 ? unused_ + parts[v] : names[parts[v]]; });
  }

 private:
  std::shared_ptr<const Column> column_;
  std::vector<Node> order_;  // by seed
  int64_t unused_ = 0;
};

// The keys that all partitions have.
struct Naming {
  // word: "community" or "component".
  Naming(Config& config, std::string of, bool seeded)
      : word(std::move(of)), consecutive(config.flag("consecutiveIds")) {
    if (!seeded) return;
    seed = config.text("seedProperty");
    if (consecutive && !seed.empty()) refuse("`seedProperty` and `consecutiveIds` cannot be used together.");
    const std::string key = word == "community" ? "minCommunitySize" : "minComponentSize";
    min_size = config.count(key, 1, 1, Config::kMaxInteger);
    if (!config.has(key)) config.note(key, Value());
  }

  // names: by node.
  Outcome outcome(std::vector<Node> parts, std::vector<int64_t> names, graph::Map summary = {}) const {
    std::vector<double> sizes = algorithms::filled<double>(algorithms::number_parts(&parts));
    for (const Node part : parts) ++sizes[part];
    if (consecutive) names.assign(parts.begin(), parts.end());
    Outcome result = node_values(Column::of(std::move(names)));
    result.seed_property = seed;
    for (size_t v = 0; min_size > 1 && v < parts.size(); ++v)
      result.omitted.push_back(sizes[parts[v]] < static_cast<double>(min_size));
    result.summary = [word = word, sizes = std::move(sizes), summary = std::move(summary)]() mutable {
      summary.emplace_back(word + "Count", count_value(sizes.size()));
      summary.emplace_back(word + "Distribution", size_distribution(sizes));
      return summary;
    };
    return result;
  }

  std::string word;
  bool consecutive;
  std::string seed;
  size_t min_size = 1;
};

Computation configure_wcc(Config& config) {
  std::optional<double> threshold = config.number("threshold", 0);
  if (!config.has("relationshipWeightProperty")) {
    if (*threshold != 0) refuse("Specifying a threshold requires `relationshipWeightProperty` to be set.");
    threshold.reset();
  }
  const auto run = [threshold, naming = Naming(config, "component", true)](const Input& in) {
    const Seeds seeds(in.selection, naming.seed);
    const std::vector<Node> parts =
        algorithms::weak_components(in.workers, in.outgoing(), threshold, seeds.groups(false));
    return naming.outcome(parts, seeds.name(parts, false));
  };
  return {run, 28};
}

Computation configure_scc(Config& config) {
  const auto run = [naming = Naming(config, "component", false)](const Input& in) {
    const std::vector<Node> parts = algorithms::strong_components(in.outgoing());
    return naming.outcome(parts, {parts.begin(), parts.end()});
  };
  return {run, 96};
}

Computation configure_propagation(Config& config) {
  const auto run = [iterations = config.integer("maxIterations", 10, 1), weight = config.text("nodeWeightProperty"),
                    naming = Naming(config, "community", true)](const Input& in) {
    const Node nodes = in.selection.nodes();
    std::vector<double> weights;
    if (!weight.empty()) {
      const std::shared_ptr<const Column> column = in.selection.complete_property(weight);
      weights = tabulate<double>(nodes, [&](size_t v) { return column->number(v); });
      if (column->of_lists() || std::ranges::any_of(weights, [](double w) { return w < 0; }))
        refuse(fmt::format("The `nodeWeightProperty` `{}` must hold numbers that are not negative.", weight));
    }
    const Seeds seeds(in.selection, naming.seed);
    const algorithms::Graph graph = in.outgoing();
    const algorithms::Labels found = algorithms::propagate_labels(
        in.workers, graph, in.incoming(), seeds.given() ? seeds.groups(true) : algorithms::all_nodes(nodes),
        {.iterations = iterations, .node_weights = weights});
    const auto name = [&](size_t v) {
      const Node label = found.labels[v];
      return seeds.given() ? seeds.of(seeds.at_rank(label)) : static_cast<int64_t>(in.selection.ids()[label]);
    };
    return naming.outcome(
        found.labels, tabulate<int64_t>(nodes, name),
        {{"ranIterations", Value::integer(found.iterations)}, {"didConverge", Value::boolean(found.converged)}});
  };
  return {run, 48, 4};
}

// With the levels, a node's value is the list of its communities.
Outcome modularity_outcome(const Selection& selection, const Naming& naming, const Seeds& seeds,
                           const algorithms::Communities& found, bool with_levels) {
  graph::List modularities;
  for (const double modularity : found.modularities) modularities.push_back(Value::floating(modularity));
  Outcome outcome = naming.outcome(found.levels.back(), seeds.name(found.levels.back(), true),
                                   {{"modularity", modularities.back()},
                                    {"modularities", Value::list(modularities)},
                                    {"ranLevels", count_value(modularities.size())},
                                    {"didConverge", Value::boolean(found.converged)}});
  if (with_levels) {
    const size_t levels = found.levels.size();
    std::vector<int64_t> all = algorithms::filled<int64_t>(levels * selection.nodes());
    for (size_t level = 0; level < levels; ++level) {
      const std::vector<int64_t> names = seeds.name(found.levels[level], true);
      WorkMeter::steps(names.size());
      for (size_t v = 0; v < names.size(); ++v) all[v * levels + level] = names[v];
    }
    *outcome.values = Column::of(std::move(all)).as_lists(selection.nodes(), levels);
  }
  outcome.rows = [&selection, values = outcome.values, omitted = outcome.omitted, v = Node{0}](Row* row) mutable {
    while (v < omitted.size() && omitted[v]) ++v;
    if (v == selection.nodes()) return false;
    *row = {selection.id(v), Value::integer(values->integers[values->end(v) - 1]),
            values->of_lists() ? value_at(*values, v) : Value()};
    ++v;
    return true;
  };
  return outcome;
}

Computation configure_modularity(Config& config, bool leiden) {
  constexpr int64_t kLeidenRounds = 100;  // in practice, the tolerance ends the rounds much earlier
  algorithms::ModularityOptions given{.refine = leiden,
                                      .levels = config.integer("maxLevels", 10, 1),
                                      .rounds = leiden ? kLeidenRounds : config.integer("maxIterations", 10, 1),
                                      .tolerance = config.number("tolerance", 1e-4, kNotNegative),
                                      .keep_levels = config.flag("includeIntermediateCommunities")};
  if (leiden) {
    given.resolution = config.number("gamma", 1, {0, 1e100});
    given.randomness = config.number("theta", 0.01, kNotNegative);
    given.seed = config.seed("randomSeed");
  }
  const Naming naming(config, "community", true);
  if (naming.consecutive && given.keep_levels)
    refuse("`includeIntermediateCommunities` and `consecutiveIds` cannot be used together.");
  const auto run = [given, naming](const Input& in) {
    const Seeds seeds(in.selection, naming.seed);
    const std::vector<Node> start = seeds.groups(false);
    algorithms::ModularityOptions options = given;
    options.start = start;
    return modularity_outcome(in.selection, naming, seeds,
                              algorithms::maximise_modularity(in.workers, in.selection.both_ways(in.workers), options),
                              given.keep_levels);
  };
  return {run, 128, 24};
}

Computation configure_triangles(Config& config) {
  const auto run = [most = config.count("maxDegree", Config::kMaxInteger, 2, Config::kMaxInteger)](const Input& in) {
    std::vector<int64_t> counts = algorithms::count_triangles(in.workers, in.outgoing(), most);
    int64_t corners = 0;
    for (const int64_t count : counts) corners += std::max<int64_t>(count, 0);
    return node_values(Column::of(std::move(counts)),
                       [corners] { return graph::Map{{"globalTriangleCount", Value::integer(corners / 3)}}; });
  };
  return {run, 24, 2};
}

Computation configure_clustering(Config& config) {
  const auto run = [counted = config.text("triangleCountProperty")](const Input& in) {
    const algorithms::Graph graph = in.outgoing();
    const std::shared_ptr<const Column> triangles =
        counted.empty() ? std::make_shared<const Column>(Column::of(algorithms::count_triangles(in.workers, graph)))
                        : in.selection.complete_property(counted);
    if (triangles->of_floats || triangles->of_lists())
      refuse(fmt::format("The `triangleCountProperty` `{}` must hold integers.", counted));
    std::vector<double> shares = algorithms::clustering_coefficients(graph, triangles->integers);
    for (double& share : shares) share = share < 0 ? std::numeric_limits<double>::quiet_NaN() : share;
    const double mean = std::accumulate(shares.begin(), shares.end(), 0.0) / std::max<Node>(graph.nodes(), 1);
    return node_values(Column::of(std::move(shares)),
                       [mean] { return graph::Map{{"averageClusteringCoefficient", Value::floating(mean)}}; });
  };
  return {run, 32, 2};
}

Computation configure_kcore(Config&) {
  const auto run = [](const Input& in) {
    const std::vector<uint64_t> cores = algorithms::core_numbers(in.outgoing());
    const uint64_t highest = cores.empty() ? 0 : std::ranges::max(cores);
    return node_values(Column::of(tabulate<int64_t>(cores.size(), [&](size_t v) { return cores[v]; })),
                       [highest] { return graph::Map{{"degeneracy", count_value(highest)}}; });
  };
  return {run, 32};
}

}  // namespace

std::vector<Algorithm> community_algorithms() {
  constexpr std::string_view kLevels = "nodeId, communityId, intermediateCommunityIds :: LIST<INTEGER>";
  constexpr std::string_view kComponents = "componentCount, componentDistribution :: MAP";
  return {
      {.name = "wcc",
       .description = "The connected components, regardless of direction.",
       .stream = "nodeId, componentId",
       .summary = kComponents,
       .weights = Weights::kAny,
       .configure = configure_wcc},
      {.name = "scc",
       .description = "The components in which every node reaches every other.",
       .stream = "nodeId, componentId",
       .summary = kComponents,
       .configure = configure_scc},
      {.name = "labelPropagation",
       .description = "Communities in which each node has the commonest label of its neighbours.",
       .stream = "nodeId, communityId",
       .summary = "ranIterations, didConverge :: BOOLEAN, communityCount, communityDistribution :: MAP",
       .weights = Weights::kNotNegative,
       .configure = configure_propagation},
      {.name = "louvain",
       .description = "Communities of high modularity, by the Louvain method.",
       .stream = kLevels,
       .summary =
           "modularity :: FLOAT, modularities :: LIST<FLOAT>, ranLevels, communityCount, communityDistribution :: MAP",
       .weights = Weights::kNotNegative,
       .configure = [](Config& config) { return configure_modularity(config, false); }},
      {.name = "leiden",
       .description = "Well-connected communities of high modularity, by the Leiden method.",
       .stream = kLevels,
       .summary = "ranLevels, didConverge :: BOOLEAN, nodeCount, communityCount, communityDistribution :: MAP, "
                  "modularity :: FLOAT, modularities :: LIST<FLOAT>",
       .weights = Weights::kNotNegative,
       .needs_undirected = true,
       .configure = [](Config& config) { return configure_modularity(config, true); }},
      {.name = "triangleCount",
       .description = "The number of triangles at each node.",
       .stream = "nodeId, triangleCount",
       .summary = "globalTriangleCount, nodeCount",
       .needs_undirected = true,
       .configure = configure_triangles},
      {.name = "localClusteringCoefficient",
       .description = "The share of each node's pairs of neighbours that are connected.",
       .stream = "nodeId, localClusteringCoefficient :: FLOAT",
       .summary = "averageClusteringCoefficient :: FLOAT, nodeCount",
       .needs_undirected = true,
       .configure = configure_clustering},
      {.name = "kcore",
       .description = "The highest k for which each node is in a subgraph with degrees of at least k.",
       .stream = "nodeId, coreValue",
       .summary = "degeneracy",
       .needs_undirected = true,
       .configure = configure_kcore},
  };
}

}  // namespace graft::cypher::gds
