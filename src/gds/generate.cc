// gds.graph.generate: a random projection, whose nodes are not in the database.

#include <cmath>
#include <functional>
#include <numbers>

#include "gds/native_projection.h"
#include "gds/operation.h"

namespace graft::cypher::gds {
namespace {

// kUniform: all nodes have the same out-degree. kNormal: the out-degree varies. kPowerLaw: the in-degree varies widely.
enum class Degrees : uint8_t { kUniform, kNormal, kPowerLaw };

struct RandomGraph {
  explicit RandomGraph(Config& config)
      : degrees(static_cast<Degrees>(config.choice("relationshipDistribution", {"UNIFORM", "RANDOM", "POWER_LAW"}))),
        orientation(static_cast<Orientation>(config.choice("orientation", orientation_names()))),
        merging(std::max(Merging::kNone, static_cast<Merging>(config.choice("aggregation", merging_names())))),
        loops(config.flag("allowSelfLoops")),
        seed(config.seed("relationshipSeed")) {
    const Value given = config.any("relationshipProperty", Value::map({}));
    Config inner(given);
    if (given.as_map().empty()) return;
    property = inner.text("name", true);
    if (inner.choice("type", {"RANDOM", "FIXED"}) == 0) {
      low = inner.number("min", 0);
      high = inner.number("max", 1, {.low = low});
    } else {
      inner.any("value", std::nullopt);
      low = high = inner.number("value", 0);
    }
    inner.finish();
  }

  algorithms::EdgeList edges(Node nodes, double mean_degree) const {
    algorithms::EdgeList all;
    all.columns.resize(property.empty() ? 0 : 1);
    const Node choices = loops || nodes == 0 ? nodes : nodes - 1;
    for (Node v = 0; v < nodes && choices > 0; ++v) {
      WorkMeter::steps(1);
      algorithms::SplitMix random(seed, v);
      const double radius = std::sqrt(-2 * std::log(1 - random.fraction()));  // Box and Muller 1958
      const double deviation =
          degrees == Degrees::kUniform ? 0 : radius * std::cos(2 * std::numbers::pi * random.fraction()) / 2;
      for (int64_t left = std::llround(mean_degree * (1 + std::clamp(deviation, -1.0, 1.0))); left > 0; --left) {
        WorkMeter::steps(1);
        const double place = std::pow(random.fraction(), degrees == Degrees::kPowerLaw ? 3 : 1);
        const Node target = std::min(static_cast<Node>(place * choices), choices - 1);
        all.sources.push_back(v);
        all.targets.push_back(loops || target < v ? target : target + 1);
        if (!property.empty())
          all.columns[0].push_back(merging == Merging::kCount ? 1 : std::lerp(low, high, random.fraction()));
      }
    }
    if (orientation == Orientation::kReverse) all.sources.swap(all.targets);
    return all;
  }

  Projection projection(Node nodes, double mean_degree) const {
    ProjectedType type{"REL", orientation == Orientation::kUndirected};
    Adjacency lists = algorithms::from_edges(nodes, edges(nodes, mean_degree), type.undirected);
    if (merging != Merging::kNone) lists.merge_parallel(std::vector(lists.columns.size(), aggregation_for(merging)));
    type.lists = std::make_shared<const Adjacency>(std::move(lists));
    if (!property.empty()) type.properties.push_back({property, false, merging_names()[static_cast<size_t>(merging)]});
    Projection made;
    made.ids = std::make_shared<const std::vector<uint64_t>>(algorithms::tabulate<uint64_t>(nodes, std::identity()));
    made.labels.push_back({std::string(kUnnamed), std::make_shared<const std::vector<bool>>(nodes, true)});
    made.types.push_back(std::move(type));
    return made;
  }

  Degrees degrees;
  Orientation orientation;
  Merging merging;
  bool loops;
  uint64_t seed;
  std::string property;  // empty: none
  double low = 0, high = 0;
};

RowSource generate_projection(const Call& call) {
  Stopwatch watch(call.query);
  Config config(call.arguments[3]);
  const Job job(call.query, "graph.generate", config.common("readConcurrency", user_of(call.query)));
  const RandomGraph random(config);
  config.finish();
  const double nodes = call.arguments[1].as_number(), degree = call.arguments[2].as_number();
  if (nodes < 0 || degree < 0) refuse("`nodeCount` and `averageDegree` must not be negative.");
  require_node_count(static_cast<uint64_t>(nodes));
  require_free_name(call.query, call.graph_name());
  const double bytes = nodes * (16 + degree * (random.property.empty() ? 4 : 12) *
                                         (random.orientation == Orientation::kUndirected ? 2 : 1));
  Projections(call.query).require_room(static_cast<uint64_t>(std::min(bytes, 0x1p62)), true);
  Projection made = random.projection(static_cast<Node>(nodes), degree);
  graph::Map row = config.effective().as_map();
  row.insert(row.end(), {{"name", call.arguments[0]},
                         {"nodes", call.arguments[1]},
                         {"relationships", count_value(made.relationships())},
                         {"generateMillis", watch.lap()},
                         {"averageDegree", Value::floating(degree)}});
  return keep_projection(call, std::move(made), config, &watch, std::move(row));
}

}  // namespace

void add_generate_operation(Operations* all) {
  add_operation(
      all, "gds.graph.generate",
      {graph_input(), {"nodeCount", "INTEGER", {}}, {"averageDegree", "INTEGER", {}}, config_input()},
      columns("name :: STRING, nodes, relationships, generateMillis, relationshipSeed, averageDegree :: FLOAT, "
              "relationshipDistribution :: ANY, relationshipProperty :: ANY"),
      "Makes a random projection.", Place::kHere, generate_projection)
      .changes_projection = true;
}

}  // namespace graft::cypher::gds
