// Parts of a projection, chosen by filters or at random: as a new projection, or as a label.

#include <map>

#include "algorithms/walks.h"
#include "gds/algorithm.h"
#include "gds/filter.h"
#include "gds/statement_workers.h"

namespace graft::cypher::gds {
namespace {

std::vector<Node> accepted_nodes(const std::vector<bool>& accepted) {
  std::vector<Node> nodes = algorithms::all_nodes(static_cast<Node>(accepted.size()));
  std::erase_if(nodes, [&](Node v) { return !accepted[v]; });
  return nodes;
}

// Some nodes of a projection, and relationships between them. Labels and types of which nothing is left are dropped.
class Subgraph {
 public:
  // kept: sorted.
  Subgraph(const Projection& base, std::vector<Node> kept)
      : kept_(std::move(kept)), number_(algorithms::filled<Node>(base.nodes(), kNoNode)) {
    for (Node v = 0; v < kept_.size(); ++v) number_[kept_[v]] = v;
    made_.ids = picked(*base.ids);
    for (const ProjectedLabel& label : base.labels) {
      const auto has = picked(*label.has);
      if (std::ranges::count(*has, true) > 0) made_.labels.push_back({label.name, has});
    }
    for (NodeProperty property : base.properties) {
      std::erase_if(property.labels, [&](const std::string& name) {
        WorkMeter::steps(made_.labels.size());
        return std::ranges::count(made_.labels, name, &ProjectedLabel::name) == 0;
      });
      if (property.labels.empty()) continue;
      property.column = std::make_shared<const Column>(property.column->gathered(kept_));
      made_.properties.push_back(std::move(property));
    }
  }

  // accepted: by position in the type's lists; empty: all.
  void add(algorithms::Workers& workers, ProjectedType type, const std::vector<bool>& accepted) {
    const Adjacency& all = *type.lists;
    const auto fill = [&](const algorithms::Chunk& chunk, Adjacency* part) {
      for (Node v = chunk.begin; v < chunk.end; ++v) {
        for (uint64_t edge = all.offsets[kept_[v]]; edge < all.offsets[kept_[v] + 1]; ++edge) {
          WorkMeter::steps(all.columns.size() + 1);
          if (number_[all.targets[edge]] == kNoNode || (!accepted.empty() && !accepted[edge])) continue;
          part->targets.push_back(number_[all.targets[edge]]);
          for (size_t c = 0; c < all.columns.size(); ++c) part->columns[c].push_back(all.columns[c][edge]);
        }
        part->end_list();
      }
    };
    type.lists = std::make_shared<const Adjacency>(
        algorithms::build_lists(workers, made_.nodes(), algorithms::kChunkNodes, all.columns.size(), 0, fill));
    if (!type.lists->targets.empty()) made_.types.push_back(std::move(type));
  }

  Projection take() { return std::move(made_); }

 private:
  template <class T>
  std::shared_ptr<const std::vector<T>> picked(const std::vector<T>& all) const {
    return std::make_shared<const std::vector<T>>(
        algorithms::tabulate<T>(kept_.size(), [&](size_t v) { return all[kept_[v]]; }));
  }

  const std::vector<Node> kept_;
  std::vector<Node> number_;
  Projection made_;
};

SharedProjection source_projection(const Call& call) {
  return Projections(call.query).get(std::string(call.arguments[1].as_string()));
}

RowSource filter_projection(const Call& call) {
  Stopwatch watch(call.query);
  Config config(call.arguments[4]);
  Job job(call.query, "graph.filter", config.common("concurrency", user_of(call.query)));
  const Value parameters = config.any("parameters", Value::map({}));
  config.finish();
  const graph::Map row{{"fromGraphName", call.arguments[1]},
                       {"nodeFilter", call.arguments[2]},
                       {"relationshipFilter", call.arguments[3]}};
  for (const auto& [key, value] : row) config.note(key, value);
  const SharedProjection base = source_projection(call);
  Subgraph part(*base, accepted_nodes(filter_nodes(*base, call.arguments[2].as_string(), parameters)));
  StatementWorkers workers(call.query, &job);
  for (const ProjectedType& type : base->types)
    part.add(workers, type, filter_relationships(*base, type, call.arguments[3].as_string(), parameters));
  return keep_projection(call, part.take(), config, &watch, row);
}

struct SampleRequest {
  explicit SampleRequest(const Call& call)
      : config(call.arguments.back()), job(config.common("concurrency", user_of(call.query))) {
    choice.labels = config.names("nodeLabels", choice.labels);
    choice.types = config.names("relationshipTypes", choice.types);
    choice.weight = config.text("relationshipWeightProperty");
    options = {.ratio = config.number("samplingRatio", 0.15, {0, 1, true}),
               .restart = config.number("restartProbability", 0.1, {0, 1, true, true}),
               .seed = config.seed("randomSeed")};
    starts = config.node_ids("startNodes");
    stratified = config.flag("nodeLabelStratification");
    config.finish();
  }

  Config config;
  std::string job;
  Selection::Choice choice;
  algorithms::SampleOptions options;
  std::vector<uint64_t> starts;
  bool stratified = false;
};

// Nodes get the same number if they agree in all these labels.
std::vector<Node> label_strata(const Selection& selection, const Names& labels) {
  std::vector<Node> strata = algorithms::filled<Node>(selection.nodes());
  for (const std::string& label : labels) {
    const std::vector<bool> has = selection.with_label(label);
    std::map<std::pair<Node, bool>, Node> split;
    strata = algorithms::tabulate<Node>(strata.size(), [&](size_t v) {
      return split.try_emplace({strata[v], has[v]}, static_cast<Node>(split.size())).first->second;
    });
  }
  return strata;
}

RowSource sample_projection(const Call& call, bool avoid_common_neighbours) {
  Stopwatch watch(call.query);
  SampleRequest request(call);
  request.options.avoid_common_neighbours = avoid_common_neighbours;
  Job job(call.query, "graph.sample", request.job);
  Selection selection(call.query, source_projection(call), request.choice);
  StatementWorkers workers(call.query, &job);
  algorithms::Sample sample = algorithms::sample_by_walks(
      selection.outgoing(workers), selection.node_set(request.starts, "startNodes"),
      label_strata(selection, request.stratified ? selection.labels() : Names()), request.options);
  for (Node& v : sample.nodes) v = selection.in_projection(v);
  Subgraph part(selection.projection(), std::move(sample.nodes));
  for (const ProjectedType* type : selection.types()) part.add(workers, *type, {});
  return keep_projection(call, part.take(), request.config, &watch,
                         {{"fromGraphName", call.arguments[1]}, {"startNodeCount", count_value(sample.starts)}});
}

RowSource estimate_sample(const Call& call) {
  constexpr uint64_t kBytesPerNode = 32;
  const SampleRequest request(call);
  const Selection selection(call.query, Projections(call.query).get(call.graph_name()), request.choice);
  const auto copy = static_cast<uint64_t>(request.options.ratio * static_cast<double>(selection.projection().bytes()));
  return estimate_row(call, selection.nodes(), selection.relationships(), copy + kBytesPerNode * selection.nodes());
}

struct Labelling {
  explicit Labelling(const Call& call)
      : base(Projections(call.query).get(call.graph_name())), label(call.arguments[1].as_string()) {
    if (label.empty() || label == kEverything) refuse("`nodeLabel` must be a name.");
    Config config(call.arguments[2]);
    config.common("concurrency", user_of(call.query));
    config.integer("writeConcurrency", 4, 1);
    const std::string filter = config.text("nodeFilter", true);
    config.finish();
    accepted = filter_nodes(*base, filter, Value::map({}));
    summary = {{"graphName", call.arguments[0]},
               {"nodeLabel", call.arguments[1]},
               {"nodeCount", count_value(base->nodes())},
               {"configuration", config.effective()}};
  }

  SharedProjection base;
  std::string label;
  std::vector<bool> accepted;
  graph::Map summary;
};

RowSource write_label(const Call& call) {
  Labelling job(call);
  job.summary.emplace_back(kLabelToWrite, call.arguments[1]);
  const auto row_of = [ids = job.base->ids](Node v) { return Row{count_value((*ids)[v])}; };
  return changes_to_write(job.summary, "", {}, rows_for(accepted_nodes(job.accepted), row_of));
}

// An existing label keeps its nodes, and gains the properties of the added nodes.
RowSource mutate_label(const Call& call) {
  Stopwatch watch(call.query);
  Labelling job(call);
  const ProjectedLabel added{job.label, std::make_shared<const std::vector<bool>>(job.accepted)};
  Names gained;
  for (const NodeProperty& property : job.base->properties) {
    if (has_values(added, *property.column)) gained.push_back(property.name);
  }
  Projections(call.query).update(call.graph_name(), *job.base, [&](Projection* projection) {
    for (NodeProperty& property : projection->properties) {
      if (std::ranges::count(gained, property.name) > 0 && std::ranges::count(property.labels, job.label) == 0)
        property.labels.push_back(job.label);
    }
    const auto known = std::ranges::find(projection->labels, job.label, &ProjectedLabel::name);
    if (known == projection->labels.end()) return projection->labels.push_back(added);
    std::vector<bool> has = *known->has;
    for (size_t v = 0; v < has.size(); ++v) has[v] = has[v] || job.accepted[v];
    known->has = std::make_shared<const std::vector<bool>>(std::move(has));
  });
  job.summary.emplace_back("nodeLabelsWritten", Value::integer(std::ranges::count(*added.has, true)));
  job.summary.emplace_back("mutateMillis", watch.lap());
  return call.row(job.summary);
}

}  // namespace

void add_subgraph_operations(Operations* all) {
  const ProcedureInput from{"fromGraphName", "STRING", {}};
  const std::string counts = "graphName :: STRING, nodeCount, relationshipCount, projectMillis";
  add_operation(
      all, "gds.graph.filter",
      {graph_input(), from, {"nodeFilter", "STRING", {}}, {"relationshipFilter", "STRING", {}}, config_input()},
      columns("fromGraphName :: STRING, nodeFilter :: STRING, relationshipFilter :: STRING, " + counts),
      "Makes a projection of what meets two conditions in another.", Place::kAtSource, filter_projection)
      .changes_projection = true;
  const auto add_sampler = [&](std::string name, std::string description, bool avoids) {
    add_operation(all, std::move(name), {graph_input(), from, config_input()},
                  columns("fromGraphName :: STRING, startNodeCount, " + counts), std::move(description),
                  Place::kAtSource, [avoids](const Call& call) { return sample_projection(call, avoids); })
        .changes_projection = true;
  };
  add_sampler("gds.graph.sample.rwr", "Makes a projection of a sample of another, by random walks with restarts.",
              false);
  add_sampler("gds.graph.sample.cnarw", "As gds.graph.sample.rwr, with walks that tend to leave dense parts.", true);
  add_operation(all, "gds.graph.sample.cnarw.estimate", {from, config_input()}, estimate_columns(),
                "The memory that a sample needs.", Place::kAtGraph, estimate_sample);
  const std::vector<ProcedureInput> inputs{graph_input(), {"nodeLabel", "STRING", {}}, {"configuration", "MAP", {}}};
  const std::string labelled =
      "Millis, graphName :: STRING, nodeLabel :: STRING, nodeCount, nodeLabelsWritten, configuration :: MAP";
  add_operation(all, "gds.graph.nodeLabel.mutate", inputs, columns("mutate" + labelled),
                "Labels the nodes that meet `nodeFilter`, in the projection.", Place::kAtGraph, mutate_label)
      .changes_projection = true;
  make_writing(&add_operation(all, "gds.graph.nodeLabel.write", inputs, columns("write" + labelled),
                              "Labels the nodes that meet `nodeFilter`, in the database.", Place::kAtGraph,
                              write_label));
}

}  // namespace graft::cypher::gds
