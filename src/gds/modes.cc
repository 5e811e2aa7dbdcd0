// The procedures of an algorithm, from its declaration.

#include <fmt/format.h>

#include <cmath>
#include <numeric>

#include "base/check.h"
#include "cypher/functions/made_entities.h"
#include "gds/algorithm.h"
#include "gds/native_projection.h"
#include "gds/statement_workers.h"

namespace graft::cypher::gds {
namespace {

constexpr std::string_view kModeNames[] = {"stream", "stats", "mutate", "write"};

// The columns of kPaths.
constexpr size_t kPathIndex = 0, kPathSource = 1, kPathNodes = 4, kPathCosts = 5, kPathItself = 6;

// A call's configuration, read and checked.
struct Request {
  Request(const Algorithm& algorithm, Mode mode, const Call& call, bool estimating)
      : config(call.arguments[1]), job(config.common("concurrency", user_of(call.query))) {
    choice.labels = config.names("nodeLabels", choice.labels);
    choice.types = config.names("relationshipTypes", choice.types);
    if (algorithm.weights != Weights::kNone) choice.weight = config.text("relationshipWeightProperty");
    choice.weights = algorithm.weights;
    computation = algorithm.configure(config);
    if (mode == Mode::kMutate || mode == Mode::kWrite) read_target(algorithm.results, mode, !estimating);
    if (call.arguments[0].is_null() && !config.was_read("orientation")) {
      const bool undirected = algorithm.needs_undirected && !config.has("orientation");
      orientation = static_cast<Orientation>(
          config.choice("orientation", undirected ? Names{"UNDIRECTED"} : orientation_names()));
      if (undirected) orientation = Orientation::kUndirected;
    }
    config.finish();
  }

  void read_target(Results results, Mode mode, bool mandatory) {
    const std::string prefix(kModeNames[static_cast<size_t>(mode)]);
    if (results != Results::kNodeValues) type = config.text(prefix + "RelationshipType", mandatory);
    if (!computation.properties.empty()) {
      const std::string suffix = config.text(prefix + "Property");
      for (const std::string& name : computation.properties) keys.push_back(name + suffix);
    } else if (results == Results::kNodeValues || results == Results::kSimilarities || results == Results::kTree) {
      keys.push_back(config.text(prefix + "Property", mandatory));
    }
    if (results == Results::kPaths) keys.emplace_back("totalCost");
    if (mode != Mode::kWrite) return;
    config.integer("writeConcurrency", 4, 1);
    if (results != Results::kPaths) return;
    if (config.flag("writeNodeIds")) keys.emplace_back("nodeIds");
    if (config.flag("writeCosts")) keys.emplace_back("costs");
  }

  // Describes the temporary projection for a call that names no graph.
  ProjectionSpec own_projection() const {
    ProjectionSpec spec;
    for (const std::string& label : choice.labels) spec.labels.push_back({label, label});
    for (const std::string& name : choice.types) {
      spec.types.push_back({name, name, orientation});
      if (!choice.weight.empty()) spec.types.back().properties.push_back({choice.weight, choice.weight});
    }
    return spec;
  }

  Config config;
  std::string job;
  Selection::Choice choice;
  Computation computation;
  Orientation orientation = Orientation::kNatural;
  std::string type;  // of the relationships that mutate and write create
  Names keys;
};

std::shared_ptr<Selection> select_input(const Call& call, const Request& request) {
  const Projections projections(call.query);
  if (!call.arguments[0].is_null())
    return std::make_shared<Selection>(call.query, projections.get(call.graph_name()), request.choice);
  const graph::GraphView view = call.query.view().unrecorded();
  const ProjectionSpec spec = request.own_projection();
  projections.require_room(expected_size(view, spec).bytes, false);
  return std::make_shared<Selection>(
      call.query, std::make_shared<const Projection>(project(call.query, view, spec, nullptr)), request.choice, view);
}

RowSource node_rows(const Selection& selection, const Outcome& outcome) {
  return [&selection, values = outcome.values, further = outcome.further_values, omitted = outcome.omitted,
          v = Node{0}](Row* row) mutable {
    while (v < omitted.size() && omitted[v]) ++v;
    if (v == selection.nodes()) return false;
    row->resize(2);
    (*row)[0] = selection.id(v);
    (*row)[1] = value_at(*values, v);
    for (const auto& column : further) row->push_back(value_at(*column, v));
    ++v;
    return true;
  };
}

// Rows of two ids and a value for each key.
RowSource relationship_rows(Results results, const Names& keys, RowSource rows) {
  if (results == Results::kSimilarities || results == Results::kPairs) return rows;
  if (results == Results::kTree) {
    return [rows = std::move(rows)](Row* row) {
      while (rows(row)) {
        std::swap((*row)[0], (*row)[1]);
        if ((*row)[0].as_integer() != (*row)[1].as_integer()) return true;  // the root is its own parent
      }
      return false;
    };
  }
  if (results == Results::kPaths) {
    return [keys, rows = std::move(rows), path = Row()](Row* row) mutable {
      if (!rows(&path)) return false;
      row->assign(path.begin() + kPathSource, path.begin() + kPathNodes);
      for (size_t k = 1; k < keys.size(); ++k) row->push_back(path[keys[k] == "costs" ? kPathCosts : kPathNodes]);
      return true;
    };
  }
  return [visited = all_rows(rows)[0][1], i = size_t{1}](Row* row) mutable {
    if (i >= visited.list_size()) return false;
    *row = {visited.list_item(i - 1), visited.list_item(i)};
    ++i;
    return true;
  };
}

// Returns the number of values or relationships.
uint64_t mutate(const Call& call, const Algorithm& algorithm, const Request& request, const Selection& selection,
                Outcome* outcome) {
  const Projection& base = selection.projection();
  if (algorithm.results == Results::kNodeValues) {
    GRAFT_CHECK(request.keys.size() == 1 + outcome->further_values.size());
    std::vector<NodeProperty> properties;
    for (size_t k = 0; k < request.keys.size(); ++k) {
      Column& values = k == 0 ? *outcome->values : *outcome->further_values[k - 1];
      properties.push_back(
          {request.keys[k],
           std::make_shared<const Column>(selection.for_projection(std::move(values), outcome->omitted)),
           selection.labels()});
    }
    Projections(call.query).update(call.graph_name(), base, [&](Projection* projection) {
      for (const NodeProperty& property : properties) projection->require_new_property(property.name);
      projection->properties.insert(projection->properties.end(), properties.begin(), properties.end());
    });
    const auto omitted = static_cast<uint64_t>(std::count(outcome->omitted.begin(), outcome->omitted.end(), true));
    return properties.size() * (selection.nodes() - omitted);
  }
  algorithms::EdgeList edges;
  edges.columns.resize(request.keys.size());
  const RowSource rows = relationship_rows(algorithm.results, request.keys, outcome->rows);
  for (Row row; rows(&row);) {
    QueryContext::tick();
    edges.sources.push_back(position_of(*base.ids, static_cast<uint64_t>(row[0].as_integer())));
    edges.targets.push_back(position_of(*base.ids, static_cast<uint64_t>(row[1].as_integer())));
    for (size_t k = 0; k < request.keys.size(); ++k) edges.columns[k].push_back(row[2 + k].as_float());
  }
  ProjectedType type{request.type, false,
                     std::make_shared<const Adjacency>(algorithms::from_edges(base.nodes(), edges, false))};
  for (const std::string& key : request.keys) type.properties.push_back({key});
  Projections(call.query).update(call.graph_name(), base, [&](Projection* projection) {
    projection->require_new_type(type.name);
    projection->types.push_back(type);
  });
  return edges.sources.size();
}

void check_selection(const Algorithm& algorithm, Mode mode, const Request& request, const Selection& selection) {
  if (algorithm.needs_undirected && !selection.undirected()) {
    refuse(
        fmt::format("gds.{} requires relationship projections to be UNDIRECTED. Selected relationships {} are not: "
                    "project them with {{orientation: 'UNDIRECTED'}}.",
                    algorithm.name, quoted(selection.directed_types())));
  }
  if (mode != Mode::kMutate) return;
  request.type.empty() ? selection.projection().require_new_property(request.keys[0])
                       : selection.projection().require_new_type(request.type);
}

bool wants_routes(const Algorithm& algorithm, Mode mode, const Call& call, const Request& request) {
  if (algorithm.results != Results::kPaths || mode != Mode::kStream) return request.keys.size() > 1;
  const std::vector<bool>* yielded = call.yielded;
  return yielded == nullptr || (*yielded)[kPathNodes] || (*yielded)[kPathCosts] || (*yielded)[kPathItself];
}

RowSource run_algorithm(const Algorithm& algorithm, Mode mode, const Call& call) {
  Stopwatch watch(call.query);
  Request request(algorithm, mode, call, false);
  Job job(call.query, algorithm.name, request.job);
  request.config.note("jobId", Value::string(job.id()));
  const std::shared_ptr<Selection> selection = select_input(call, request);
  check_selection(algorithm, mode, request, *selection);
  graph::Map summary{{"preProcessingMillis", watch.lap()}, {"configuration", request.config.effective()}};
  StatementWorkers workers(call.query, &job);
  Outcome outcome = request.computation.run({*selection, workers, mode, wants_routes(algorithm, mode, call, request)});
  job.progress(1);
  call.query.check();
  const auto keeping_selection = [&](RowSource rows) -> RowSource {
    return [selection, rows = std::move(rows)](Row* row) { return rows(row); };
  };
  if (mode == Mode::kStream)
    return keeping_selection(outcome.rows != nullptr ? outcome.rows : node_rows(*selection, outcome));
  summary.emplace_back("computeMillis", watch.lap());
  summary.emplace_back("nodeCount", count_value(selection->nodes()));
  for (auto& entry : outcome.summary == nullptr ? graph::Map() : outcome.summary()) summary.push_back(std::move(entry));
  summary.emplace_back("postProcessingMillis", watch.lap());
  if (mode == Mode::kWrite) {
    if (request.keys == Names{outcome.seed_property}) summary.emplace_back(kOnlyChanges, Value::boolean(true));
    return changes_to_write(
        std::move(summary), request.type, request.keys,
        keeping_selection(request.type.empty() ? node_rows(*selection, outcome)
                                               : relationship_rows(algorithm.results, request.keys, outcome.rows)));
  }
  if (mode == Mode::kMutate) {
    const Value count = count_value(mutate(call, algorithm, request, *selection, &outcome));
    summary.insert(summary.end(),
                   {{"mutateMillis", watch.lap()}, {"nodePropertiesWritten", count}, {"relationshipsWritten", count}});
  }
  return call.row(summary);
}

// A map instead of a name describes a projection, perhaps with counts that replace those of the database.
ProjectionSize size_to_estimate(const Call& call, const Request& request) {
  const Value& graph = call.arguments[0];
  if (graph.is_null()) return expected_size(call.query.view(), request.own_projection());
  if (graph.type() != ValueType::kMap) {
    const Selection selection(call.query, Projections(call.query).get(call.graph_name()), request.choice);
    return {selection.nodes(), selection.relationships()};
  }
  Config config(graph);
  const Value all = Value::string(kEverything);
  const Value nodes = config.any("nodeProjection", all), relationships = config.any("relationshipProjection", all);
  return size_for_estimate(call.query, ProjectionSpec::parse(nodes, relationships, &config), &config);
}

RowSource estimate_algorithm(const Algorithm& algorithm, Mode mode, const Call& call) {
  const Request request(algorithm, mode, call, true);
  const ProjectionSize size = size_to_estimate(call, request);
  const double bytes =
      static_cast<double>(size.nodes) * static_cast<double>(request.computation.bytes_per_node) +
      static_cast<double>(size.relationships * request.computation.bytes_per_relationship + size.bytes);
  return estimate_row(call, size.nodes, size.relationships, static_cast<uint64_t>(std::min(bytes, 0x1p62)));
}

// As in GDS, a path consists of virtual relationships: a projection does not know the ids of the stored ones.
RowSource with_paths(const ProcedureCall& call, const ProcedureInfo& procedure, RowSource rows) {
  const size_t width = procedure.outputs.size();
  const bool costed = width > kPathItself;  // else the last columns are the ids and the path
  const size_t column = costed ? kPathItself : width - 1;
  if (call.yielded != nullptr && !(*call.yielded)[column]) return rows;
  return [&query = call.query, width, costed, column, rows = std::move(rows)](Row* row) {
    if (!rows(row)) return false;
    row->resize(width);
    const Value& ids = (*row)[costed ? kPathNodes : column - 1];
    const Value type = Value::string(costed ? "PATH_" + graph::to_text((*row)[kPathIndex]) : "NEXT");
    graph::Path path;
    for (const Value& id : ids.items()) path.nodes.push_back(static_cast<graph::NodeId>(id.as_integer()));
    if (std::ranges::any_of(path.nodes, [](graph::NodeId id) { return graph::is_foreign(id); }))
      made_entities_of(query).has_foreign_ids = true;
    for (size_t i = 1; i < path.nodes.size(); ++i) {
      Value properties;
      if (costed) {
        const std::span<const Value> costs = (*row)[kPathCosts].items();
        properties = Value::map({{"cost", Value::floating(costs[i].as_float() - costs[i - 1].as_float())}});
      }
      QueryContext::tick();
      path.relationships.push_back(
          make_virtual_relationship(query, Value::node(path.nodes[i - 1]), type, properties, Value::node(path.nodes[i]))
              .as_relationship());
    }
    (*row)[column] = Value::path(std::move(path));
    return true;
  };
}

std::vector<ProcedureOutput> mode_columns(const Algorithm& algorithm, Mode mode) {
  if (mode == Mode::kStream) return columns(algorithm.stream);
  std::string all;
  if (mode != Mode::kStats) {
    all = fmt::format("{}Millis, {}, ", kModeNames[static_cast<size_t>(mode)],
                      algorithm.results == Results::kNodeValues ? "nodePropertiesWritten" : "relationshipsWritten");
  } else if (algorithm.results == Results::kSimilarities) {
    all = "similarityPairs, ";
  }
  if (!algorithm.summary.empty()) all.append(algorithm.summary).append(", ");
  auto outputs = columns(all + "postProcessingMillis, preProcessingMillis, computeMillis, configuration :: MAP");
  std::erase_if(outputs, [&](const ProcedureOutput& o) { return std::ranges::count(algorithm.without, o.name) > 0; });
  return outputs;
}

void add_mode(Operations* all, const std::shared_ptr<const Algorithm>& algorithm, Mode mode) {
  constexpr std::string_view kEffects[] = {"", " Returns a summary.", " Adds the result to the projection.",
                                           " Writes the result to the database."};
  GRAFT_CHECK(algorithm->results != Results::kRows || mode == Mode::kStream || mode == Mode::kStats);
  std::string name = "gds." + algorithm->name;
  if (algorithm->mode_in_name) name.append(".").append(kModeNames[static_cast<size_t>(mode)]);
  Operation& operation =
      add_operation(all, name, {{"graphName", "STRING?", {}}, config_input()}, mode_columns(*algorithm, mode),
                    algorithm->description + std::string(kEffects[static_cast<size_t>(mode)]), Place::kAtGraph,
                    [algorithm, mode](const Call& call) { return run_algorithm(*algorithm, mode, call); });
  operation.changes_projection = mode == Mode::kMutate;
  if (mode == Mode::kWrite) make_writing(&operation);
  if (std::ranges::count(operation.info.outputs, "PATH", &ProcedureOutput::type) > 0) operation.finish = with_paths;
  add_operation(all, name + ".estimate",
                {{"graphNameOrConfiguration", "ANY", {}}, {"algoConfiguration", "MAP", Value::map({})}},
                estimate_columns(), fmt::format("The memory that {} needs.", name), Place::kAtGraph,
                [algorithm, mode](const Call& call) { return estimate_algorithm(*algorithm, mode, call); });
}

}  // namespace

void add_algorithm_operations(Operations* all) {
  for (const auto family : {centrality_algorithms, community_algorithms, path_algorithms, property_algorithms,
                            similarity_algorithms, structure_algorithms, tree_algorithms}) {
    for (Algorithm& declared : family()) {
      const auto algorithm = std::make_shared<const Algorithm>(std::move(declared));
      for (const Mode mode : algorithm->modes) add_mode(all, algorithm, mode);
    }
  }
}

Value distribution(std::vector<double> values, std::initializer_list<int> per_mille, bool integers) {
  std::erase_if(values, [](double value) { return std::isnan(value); });
  if (values.empty()) values.push_back(0);
  const auto number = [&](double x) { return integers ? Value::integer(static_cast<int64_t>(x)) : Value::floating(x); };
  const auto [low, high] = std::ranges::minmax(values);
  const double mean = std::accumulate(values.begin(), values.end(), 0.0) / static_cast<double>(values.size());
  graph::Map map{{"min", number(low)}, {"max", number(high)}, {"mean", Value::floating(mean)}};
  auto from = values.begin();
  for (const int share : per_mille) {
    const auto at = values.begin() + (std::ssize(values) * share + 999) / 1000 - 1;
    std::nth_element(from, at, values.end(), algorithms::metered(std::less<>()));
    map.emplace_back(fmt::format("p{}", share % 10 == 0 ? share / 10 : share), number(*at));
    from = at;
  }
  return Value::map(std::move(map));
}

}  // namespace graft::cypher::gds
