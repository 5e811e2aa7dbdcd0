#include "tugraph/plugins.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <numeric>
#include <ranges>

#include "algorithms/centrality.h"
#include "algorithms/communities.h"
#include "algorithms/components.h"
#include "algorithms/triangles.h"
#include "cypher/functions/entities.h"
#include "gds/native_projection.h"
#include "gds/statement_workers.h"

namespace graft::cypher {

using algorithms::Node;
using gds::Orientation;
using graph::Value;

// One call of a plugin, which reads its parameters, loads the graph, computes, and reports, in this order.
class PluginRun {
 public:
  PluginRun(QueryContext& query, const Value& given)
      : parameters(given),
        workers(query, nullptr),
        // Every plugin accepts this parameter, because Chat2Graph always sends it.
        iterations(parameters.integer("num_iterations", 20, 0, 10'000)),
        query_(query),
        begun_(query.monotonic()) {}

  // For parameters that only tune TuGraph's own way of computing the result.
  void accept_unused(std::initializer_list<std::string_view> names) {
    for (const std::string_view name : names) parameters.integer(name, 0, 0, gds::Config::kMaxInteger);
  }

  void read_filters() {
    label_ = name_or_all("vertex_label_filter");
    type_ = name_or_all("edge_label_filter");
  }

  // Refuses the parameters that have not been read. Relationships without the property `weight` weigh 1.
  algorithms::Graph load(Orientation orientation, const std::string& weight = "") {
    if (!parameters.text("output_file").empty())
      gds::refuse("Graft's plugins write no `output_file`: let them write a property, and export that.");
    parameters.finish();
    gds::TypeSpec type{.name = type_, .type = type_, .orientation = orientation};
    if (!weight.empty() && !query_.view().catalog().property_key(weight))
      gds::refuse(fmt::format("The `weight` `{}` is no property of this graph.", weight));
    if (!weight.empty()) type.properties.push_back({weight, weight, Value::floating(1)});
    projection_ = gds::project(query_, query_.view(), {{{label_, label_}}, {type}}, nullptr);
    const algorithms::Graph graph = projection_.types[0].lists->graph();
    if (!std::ranges::all_of(graph.weights, [](double w) { return w >= 0 && w <= 1e100; }))
      gds::refuse(fmt::format("The `weight` `{}` must be from 0 to 1e100 on every relationship.", weight));
    const size_t entries_per_edge = orientation == Orientation::kUndirected ? 2 : 1;
    report("num_vertices", Value::integer(graph.nodes()));
    report("num_edges", Value::integer(static_cast<int64_t>(graph.targets.size() / entries_per_edge)));
    loaded_ = query_.monotonic();
    return graph;
  }

  uint64_t id_of(Node node) const { return (*projection_.ids)[node]; }
  void report(std::string_view name, Value value) { result_.emplace_back(name, std::move(value)); }

  // The label of a node, the name of that label's primary key, and its value as text. Each is null if there is none.
  std::array<Value, 3> primary_key_of(Node node) const {
    const Value labels = label_names(query_, id_of(node));
    const graph::Catalog& catalog = query_.view().catalog();
    for (const Value& name : labels.as_list()) {
      const std::optional<graph::LabelId> label = catalog.label(name.as_string());
      const graph::LabelSchema* schema = label ? catalog.schema(graph::EntityKind::kNode, *label) : nullptr;
      if (schema == nullptr) continue;
      const Value key = property_of(query_, Value::node(id_of(node)), schema->primary);
      if (key.is_null()) continue;
      return {name, Value::string(schema->primary),
              key.type() == graph::ValueType::kString ? key : Value::string(graph::to_text(key))};
    }
    return {labels.list_size() == 0 ? Value() : labels.list_item(0)};
  }

  // Sets the property `field` of each node to value_of(node), unless `field` is empty.
  void write(const std::string& field, const auto& value_of) {
    if (field.empty() || projection_.nodes() == 0) return;
    const env::Duration start = query_.monotonic();
    graph::GraphMutations& writer = query_.writer();
    const graph::PropertyKeyId key = writer.property_key(field);
    for (Node v = 0; v < projection_.nodes(); ++v) {
      query_.tick();
      unwrap(writer.set_node_property(id_of(v), key, value_of(v)));
    }
    writing_ = query_.monotonic() - start;
  }

  graph::Map finish() {
    query_.check();
    const env::Duration now = query_.monotonic();
    for (const auto& [name, time] : {std::pair{"prepare_cost", loaded_ - begun_},
                                     {"core_cost", now - loaded_ - writing_},
                                     {"output_cost", writing_},
                                     {"total_cost", now - begun_}})
      report(name, Value::floating(std::chrono::duration<double>(time).count()));
    return std::move(result_);
  }

  gds::Config parameters;
  gds::StatementWorkers workers;
  const int64_t iterations;

 private:
  std::string name_or_all(std::string_view key) {
    const std::string name = parameters.text(key);
    return name.empty() ? std::string(gds::kEverything) : name;
  }

  QueryContext& query_;
  const env::Duration begun_;
  env::Duration loaded_{0};
  env::Duration writing_{0};
  std::string label_{gds::kEverything};
  std::string type_{gds::kEverything};
  gds::Projection projection_;
  graph::Map result_;
};

namespace {

// Numbers the communities from 0, and returns their count. The numbers are written as text, since DB-GPT declares the
// field as a STRING.
Node write_communities(PluginRun& run, const std::string& field, std::vector<Node> communities) {
  const Node count = algorithms::number_parts(&communities);
  run.write(field, [&](Node v) { return Value::string(std::to_string(communities[v])); });
  return count;
}

void leiden_plugin(PluginRun& run) {
  const algorithms::ModularityOptions options{.refine = true,
                                              .rounds = 100,
                                              .resolution = run.parameters.number("gamma", 0.2, {0, 1e100}),
                                              .randomness = run.parameters.number("theta", 0.01, gds::kNotNegative),
                                              .seed = run.parameters.seed("random_seed")};
  const std::string field = run.parameters.text("leiden_val");
  run.accept_unused({"threshold"});
  const algorithms::Graph graph = run.load(Orientation::kUndirected, run.parameters.text("weight"));
  const Node count =
      write_communities(run, field, algorithms::maximise_modularity(run.workers, graph, options).levels.back());
  run.report("community_id_list", Value::list(algorithms::tabulate<Value>(
                                      count, [](size_t id) { return Value::integer(static_cast<int64_t>(id)); })));
}

void louvain_plugin(PluginRun& run) {
  run.accept_unused({"active_threshold", "is_sync"});
  const algorithms::Graph graph = run.load(Orientation::kUndirected);
  run.report("modularity",
             Value::floating(algorithms::maximise_modularity(run.workers, graph, {}).modularities.back()));
}

// For an undirected graph without weights.
double modularity_of_labels(const algorithms::Graph& graph, const std::vector<Node>& labels) {
  if (graph.targets.empty()) return 0;
  const auto total = static_cast<double>(graph.targets.size());
  std::vector<double> shares = algorithms::filled<double>(graph.nodes());
  double inside = 0;
  for (Node v = 0; v < graph.nodes(); ++v) {
    shares[labels[v]] += static_cast<double>(graph.degree(v)) / total;
    for (const Node w : graph.neighbours(v)) inside += labels[v] == labels[w] ? 1 : 0;
  }
  return inside / total - std::inner_product(shares.begin(), shares.end(), shares.begin(), 0.0);
}

void lpa_plugin(PluginRun& run) {
  const std::string field = run.parameters.text("lpa_value");
  run.accept_unused({"sync_flag"});
  run.read_filters();
  const algorithms::Graph graph = run.load(Orientation::kUndirected);
  algorithms::Labels found = algorithms::propagate_labels(
      run.workers, graph, graph, algorithms::all_nodes(graph.nodes()), {.iterations = run.iterations});
  run.report("modularity", Value::floating(modularity_of_labels(graph, found.labels)));
  write_communities(run, field, std::move(found.labels));
}

void pagerank_plugin(PluginRun& run) {
  const std::string field = run.parameters.text("pr_value");
  run.read_filters();
  const algorithms::Graph graph = run.load(Orientation::kNatural);
  const std::vector<double> ranks =
      algorithms::page_rank(run.workers, graph, algorithms::transposed(graph).graph(),
                            {.rule = algorithms::PageRankOptions::Rule::kProbability, .iterations = run.iterations})
          .scores;
  const auto best = static_cast<Node>(std::ranges::max_element(ranks) - ranks.begin());
  run.report("max_pr_id", ranks.empty() ? Value() : Value::integer(static_cast<int64_t>(run.id_of(best))));
  const auto [label, key, value] = ranks.empty() ? std::array<Value, 3>() : run.primary_key_of(best);
  run.report("max_pr_label", label);
  run.report("max_pr_primaryfield", key);
  run.report("max_pr_fielddata", value);
  run.report("max_pr_val", ranks.empty() ? Value() : Value::floating(ranks[best]));
  run.write(field, [&](Node v) { return Value::floating(ranks[v]); });
}

void report_components(PluginRun& run, std::vector<Node> components) {
  std::vector<Node> sizes = algorithms::filled<Node>(algorithms::number_parts(&components));
  for (const Node component : components) ++sizes[component];
  run.report("num_components", Value::integer(std::ssize(sizes)));
  run.report("max_component", Value::integer(sizes.empty() ? 0 : std::ranges::max(sizes)));
}

void wcc_plugin(PluginRun& run) {
  report_components(run, algorithms::weak_components(run.workers, run.load(Orientation::kNatural)));
}

void scc_plugin(PluginRun& run) {
  report_components(run, algorithms::strong_components(run.load(Orientation::kNatural)));
}

void lcc_plugin(PluginRun& run) {
  const std::string field = run.parameters.text("lcc_value");
  run.read_filters();
  const algorithms::Graph graph = run.load(Orientation::kUndirected);
  const std::vector<double> shares =
      algorithms::clustering_coefficients(graph, algorithms::count_triangles(run.workers, graph));
  const double sum = std::accumulate(shares.begin(), shares.end(), 0.0);
  run.report("average_lcc", Value::floating(sum / std::max<Node>(graph.nodes(), 1)));
  run.write(field, [&](Node v) { return Value::floating(shares[v]); });
}

constexpr Plugin kBuiltinPlugins[] = {
    {"lcc", "Local clustering coefficients", false, lcc_plugin},
    {"leiden", "Communities by the Leiden method", false, leiden_plugin},
    {"louvain", "Communities by the Louvain method", true, louvain_plugin},
    {"lpa", "Communities by label propagation", false, lpa_plugin},
    {"pagerank", "PageRank", false, pagerank_plugin},
    {"scc", "Strongly connected components", true, scc_plugin},
    {"wcc", "Weakly connected components", true, wcc_plugin},
};

}  // namespace

std::span<const Plugin> builtin_plugins() { return kBuiltinPlugins; }

graph::Map run_plugin(const Plugin& plugin, QueryContext& query, const Value& parameters) {
  PluginRun run(query, parameters);
  plugin.compute(run);
  return run.finish();
}

}  // namespace graft::cypher
