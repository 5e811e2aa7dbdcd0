// Cuts, triangles, colours, and the quality of given communities.

#include <fmt/format.h>

#include <array>
#include <map>

#include "algorithms/components.h"
#include "algorithms/triangles.h"
#include "gds/algorithm.h"

namespace graft::cypher::gds {
namespace {

Computation configure_bridges(Config&) {
  return {
      [](const Input& in) { return Outcome{pair_rows(in.selection, algorithms::find_cuts(in.outgoing()).bridges)}; },
      48};
}

Computation configure_articulation_points(Config&) {
  const auto run = [](const Input& in) {
    Outcome outcome = node_values(Column::of(algorithms::find_cuts(in.outgoing()).articulates));
    std::vector<Node> points = algorithms::all_nodes(in.selection.nodes());
    std::erase_if(points, [&](Node v) { return outcome.values->integers[v] == 0; });
    outcome.summary = [count = points.size()] { return graph::Map{{"articulationPointCount", count_value(count)}}; };
    outcome.rows = rows_for(std::move(points), [&selection = in.selection](Node v) { return Row{selection.id(v)}; });
    return outcome;
  };
  return {run, 48};
}

Computation configure_triangle_list(Config& config) {
  const auto run = [most = config.count("maxDegree", Config::kMaxInteger, 2, Config::kMaxInteger)](const Input& in) {
    const auto cursor = std::make_shared<algorithms::TriangleCursor>(in.workers, in.outgoing(), most);
    return Outcome{[&selection = in.selection, cursor](Row* row) {
      std::array<Node, 3> corners{};
      if (!cursor->next(&corners)) return false;
      *row = {selection.id(corners[0]), selection.id(corners[1]), selection.id(corners[2])};
      return true;
    }};
  };
  return {run, 12, 2};
}

// One pass on one thread leaves no conflicts for further iterations.
Computation configure_colouring(Config& config) {
  config.integer("maxIterations", 10, 1);
  config.integer("batchSize", 10'000, 1);
  const size_t min_size = config.count("minCommunitySize", 1, 1, Config::kMaxInteger);
  if (!config.has("minCommunitySize")) config.note("minCommunitySize", Value());
  const auto run = [min_size](const Input& in) {
    const std::vector<Node> colours = algorithms::greedy_colours(in.selection.both_ways(in.workers));
    std::vector<size_t> sizes(colours.empty() ? 0 : size_t{std::ranges::max(colours)} + 1);
    for (const Node colour : colours) ++sizes[colour];
    Outcome outcome =
        node_values(Column::of(std::vector<int64_t>(colours.begin(), colours.end())), [count = sizes.size()] {
          return graph::Map{{"colorCount", count_value(count)},
                            {"ranIterations", Value::integer(1)},
                            {"didConverge", Value::boolean(true)}};
        });
    for (const Node colour : colours) outcome.omitted.push_back(sizes[colour] < min_size);
    return outcome;
  };
  return {run, 32, 12};
}

// The weight of the relationships that start in a community.
struct Volume {
  double inside = 0, leaving = 0;
  double all() const { return inside + leaving; }
};

// Nodes without the property are in no community.
std::map<int64_t, Volume> community_volumes(const Input& in, const std::string& property) {
  const std::shared_ptr<const Column> column = in.selection.property(property);
  if (column->of_floats || column->of_lists())
    refuse(fmt::format("The `communityProperty` `{}` must hold integers.", property));
  const std::vector<int64_t>& community = column->integers;
  const algorithms::Graph graph = in.outgoing();
  std::map<int64_t, Volume> volumes;
  for (Node v = 0; v < graph.nodes(); ++v) {
    if (community[v] == Column::kNoInteger) continue;
    Volume& own = volumes[community[v]];
    graph.for_edges(
        v, [&](Node w, double weight) { (community[w] == community[v] ? own.inside : own.leaving) += weight; });
  }
  return volumes;
}

Computation configure_modularity_metric(Config& config) {
  const auto run = [property = config.text("communityProperty", true)](const Input& in) {
    const std::map<int64_t, Volume> volumes = community_volumes(in, property);
    double total = 0, sum = 0;
    for (const auto& entry : volumes) total += entry.second.all();
    std::vector<Row> rows;
    for (const auto& [community, volume] : volumes) {
      WorkMeter::steps(1);
      const double share = total == 0 ? 0 : (volume.inside - volume.all() * volume.all() / total) / total;
      rows.push_back({Value::integer(community), Value::floating(share)});
      sum += share;
    }
    graph::Map summary{{"relationshipCount", count_value(in.outgoing().targets.size())},
                       {"communityCount", count_value(volumes.size())},
                       {"modularity", Value::floating(sum)}};
    return Outcome{rows_from(std::move(rows)), [summary] { return summary; }};
  };
  return {run, 128};
}

Computation configure_conductance(Config& config) {
  const auto run = [property = config.text("communityProperty", true)](const Input& in) {
    std::vector<Row> rows;
    for (const auto& [community, volume] : community_volumes(in, property)) {
      WorkMeter::steps(1);
      if (community >= 0 && volume.all() > 0)
        rows.push_back({Value::integer(community), Value::floating(volume.leaving / volume.all())});
    }
    return Outcome{rows_from(std::move(rows))};
  };
  return {run, 128};
}

}  // namespace

std::vector<Algorithm> structure_algorithms() {
  return {
      {.name = "bridges",
       .description = "The relationships without which a component falls apart.",
       .results = Results::kPairs,
       .stream = "from, to",
       .modes = {Mode::kStream},
       .needs_undirected = true,
       .configure = configure_bridges},
      {.name = "articulationPoints",
       .description = "The nodes without which a component falls apart.",
       .stream = "nodeId",
       .summary = "articulationPointCount",
       .without = {"preProcessingMillis", "postProcessingMillis"},
       .needs_undirected = true,
       .configure = configure_articulation_points},
      {.name = "triangles",
       .description = "The nodes of each triangle.",
       .results = Results::kRows,
       .stream = "nodeA, nodeB, nodeC",
       .modes = {Mode::kStream},
       .mode_in_name = false,
       .needs_undirected = true,
       .configure = configure_triangle_list},
      {.name = "k1coloring",
       .description = "A colour for each node that none of its neighbours has.",
       .stream = "nodeId, color",
       .summary = "nodeCount, colorCount, ranIterations, didConverge :: BOOLEAN",
       .without = {"nodePropertiesWritten", "postProcessingMillis"},
       .configure = configure_colouring},
      {.name = "modularity",
       .description = "The modularity of given communities.",
       .results = Results::kRows,
       .stream = "communityId, modularity :: FLOAT",
       .summary = "nodeCount, relationshipCount, communityCount, modularity :: FLOAT",
       .modes = {Mode::kStream, Mode::kStats},
       .weights = Weights::kNotNegative,
       .configure = configure_modularity_metric},
      {.name = "conductance",
       .description = "The share of each given community's relationships that leave it.",
       .results = Results::kRows,
       .stream = "community, conductance :: FLOAT",
       .modes = {Mode::kStream},
       .weights = Weights::kNotNegative,
       .configure = configure_conductance},
  };
}

}  // namespace graft::cypher::gds
