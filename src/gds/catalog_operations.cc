// The procedures that create, list and drop projections, and those that describe the library itself.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cypher/runtime/nested_statement.h"
#include "gds/algorithm.h"
#include "gds/native_projection.h"
#include "gds/row_projection.h"
#include "graph/access/access_rights.h"
#include "graph/access/database_records.h"

namespace graft::cypher::gds {
namespace {

RowSource project_natively(const Call& call) {
  Stopwatch watch(call.query);
  Config config(call.arguments[3]);
  Job job(call.query, "graph.project", config.common("readConcurrency", user_of(call.query)));
  const ProjectionSpec spec = ProjectionSpec::parse(call.arguments[1], call.arguments[2], &config);
  const bool validate = config.flag("validateRelationships");
  config.finish();
  const graph::Map described{{"nodeProjection", spec.described_nodes()},
                             {"relationshipProjection", spec.described_relationships()}};
  for (const auto& [key, value] : described) config.note(key, value);
  require_free_name(call.query, call.graph_name());
  const graph::GraphView view = call.query.view().unrecorded();
  Projections(call.query).require_room(expected_size(view, spec).bytes, true);
  Projection projection = project(call.query, view, spec, &job);
  if (validate) require_all_ends(view, spec, projection);
  return keep_projection(call, std::move(projection), config, &watch, described);
}

RowSource estimate_projection(const Call& call) {
  Config config(call.arguments[2]);
  const ProjectionSpec spec = ProjectionSpec::parse(call.arguments[0], call.arguments[1], &config);
  const ProjectionSize size = size_for_estimate(call.query, spec, &config);
  return estimate_row(call, size.nodes, size.relationships, size.bytes);
}

// take(values, others): the values of the named columns, of which the first `mandatory` must exist, and a map of the
// other columns.
void read_query(const Call& call, const Value& text, const Value& parameters, const Names& named, size_t mandatory,
                const std::function<void(const Row&, const Value&)>& take) {
  const auto statement = start_nested(call.query, text.as_string(), parameters.as_map(), QueryType::kRead);
  const Names& columns = statement->columns();
  for (size_t i = 0; i < mandatory; ++i) {
    if (std::ranges::find(columns, named[i]) == columns.end())
      refuse(fmt::format("The query must return a column `{}`: {}", named[i], text.as_string()));
  }
  for (Row row; statement->next(&row);) {
    QueryContext::tick();
    Row values(named.size());
    graph::Map others;
    for (size_t c = 0; c < columns.size(); ++c) {
      const auto at = static_cast<size_t>(std::ranges::find(named, columns[c]) - named.begin());
      if (at < named.size()) values[at] = row[c];
      else others.emplace_back(columns[c], row[c]);
    }
    take(values, Value::map(std::move(others)));
  }
}

RowSource project_by_queries(const Call& call) {
  Stopwatch watch(call.query);
  Config config(call.arguments[3]);
  const Job job(call.query, "graph.project.cypher", config.common("readConcurrency", user_of(call.query)));
  const bool validate = config.flag("validateRelationships", true);
  const Value parameters = config.any("parameters", Value::map({}));
  if (parameters.type() != ValueType::kMap) refuse("`parameters` must be a map.");
  config.finish();
  config.note("parameters", Value());  // the parameters may be long or secret
  const graph::Map queries{{"nodeQuery", call.arguments[1]}, {"relationshipQuery", call.arguments[2]}};
  for (const auto& [key, value] : queries) config.note(key, value);
  require_free_name(call.query, call.graph_name());
  RowProjection rows;
  read_query(call, call.arguments[1], parameters, {"id", "labels"}, 1,
             [&](const Row& node, const Value& properties) { rows.add_node(node[0], node[1], properties); });
  read_query(call, call.arguments[2], parameters, {"source", "target", "type"}, 2,
             [&](const Row& link, const Value& properties) {
               const Node source = rows.find(link[0]), target = rows.find(link[1]);
               if (source != kNoNode && target != kNoNode)
                 return rows.add_relationship(source, target, link[2], properties);
               if (!validate) return;
               refuse(
                   fmt::format("The node query has not returned the node {} of a relationship: return it, or set "
                               "`validateRelationships` to false.",
                               graph::to_text(link[source == kNoNode ? 0 : 1])));
             });
  return keep_projection(call, std::move(rows).finish({}), config, &watch, queries);
}

// Runs the queries to count their rows, without storing the rows.
RowSource estimate_by_queries(const Call& call) {
  const Value parameters = Config(call.arguments[2]).any("parameters", Value::map({}));
  if (parameters.type() != ValueType::kMap) refuse("`parameters` must be a map.");
  ProjectionSize size;
  read_query(call, call.arguments[0], parameters, {"id", "labels"}, 1, [&](const Row&, const Value& properties) {
    ++size.nodes;
    size.bytes += sizeof(uint64_t) * (2 + properties.as_map().size());
  });
  read_query(call, call.arguments[1], parameters, {"source", "target", "type"}, 2,
             [&](const Row&, const Value& properties) {
               ++size.relationships;
               size.bytes += sizeof(Node) + sizeof(double) * properties.as_map().size();
             });
  return estimate_row(call, size.nodes, size.relationships, size.bytes);
}

Value described_node_property(const NodeProperty& property) {
  const Column& column = *property.column;
  std::string otherwise = column.of_lists() ? "null" : column.of_floats ? "NaN" : std::to_string(Column::kNoInteger);
  if (!property.otherwise.is_null()) otherwise = graph::to_text(property.otherwise);
  return Value::string(fmt::format("{}{} (DefaultValue({}), {})", column.of_lists() ? "List of " : "",
                                   column.of_floats ? "Float" : "Integer", otherwise,
                                   property.stored ? "PERSISTENT" : "TRANSIENT"));
}

Value described_schema(const Projection& projection, bool with_orientation) {
  graph::Map nodes, relationships;
  for (const ProjectedLabel& label : projection.labels) {
    graph::Map properties;
    for (const NodeProperty& property : projection.properties) {
      WorkMeter::steps(property.labels.size());
      if (std::ranges::count(property.labels, label.name) > 0)
        properties.emplace_back(property.name, described_node_property(property));
    }
    nodes.emplace_back(label.name, Value::map(std::move(properties)));
  }
  for (const ProjectedType& type : projection.types) {
    graph::Map properties;
    for (const RelationshipProperty& p : type.properties) {
      properties.emplace_back(p.name, Value::string(fmt::format("Float (DefaultValue({}), {}, Aggregation.{})",
                                                                graph::to_text(Value::floating(p.otherwise)),
                                                                p.stored ? "PERSISTENT" : "TRANSIENT", p.aggregation)));
    }
    Value described = Value::map(std::move(properties));
    if (with_orientation)
      described = Value::map(
          {{"direction", Value::string(type.undirected ? "UNDIRECTED" : "DIRECTED")}, {"properties", described}});
    relationships.emplace_back(type.name, described);
  }
  return Value::map({{"nodes", Value::map(std::move(nodes))},
                     {"relationships", Value::map(std::move(relationships))},
                     {"graphProperties", Value::map({})}});
}

Value degree_distribution(const Projection& projection) {
  return distribution(algorithms::tabulate<double>(projection.nodes(),
                                                   [&](size_t v) {
                                                     uint64_t degree = 0;
                                                     for (const ProjectedType& type : projection.types)
                                                       degree += type.lists->graph().degree(static_cast<Node>(v));
                                                     return degree;
                                                   }),
                      {500, 750, 900, 950, 990, 999}, true);
}

constexpr int64_t kNanosPerSecond = 1'000'000'000;

// owner: empty, or another user than the caller.
Row described_projection(const Call& call, const std::string& name, const Projection& projection,
                         std::string_view owner = {}) {
  Value configuration = projection.configuration;
  if (!owner.empty()) {
    graph::Map entries = configuration.is_null() ? graph::Map() : configuration.as_map();
    std::erase_if(entries, [](const auto& entry) { return entry.first == "username"; });
    entries.emplace_back("username", Value::string(owner));
    configuration = Value::map(std::move(entries));
  }
  const auto moment = [](env::Duration wall) {
    return Value::date_time(
        {wall.count() / kNanosPerSecond, static_cast<int32_t>(wall.count() % kNanosPerSecond), 0, ""});
  };
  const auto nodes = static_cast<double>(projection.nodes());
  const bool degrees =
      call.procedure.outputs[0].name == "degreeDistribution" && (call.yielded == nullptr || (*call.yielded)[0]);
  return row_by_name(
      {{"degreeDistribution", degrees ? degree_distribution(projection) : Value()},
       {"graphName", Value::string(name)},
       {"database", Value::string(call.query.options().database)},
       {"databaseLocation", Value::string("local")},
       {"memoryUsage", Value::string(readable_size(projection.bytes()))},
       {"sizeInBytes", count_value(projection.bytes())},
       {"nodeCount", count_value(projection.nodes())},
       {"relationshipCount", count_value(projection.relationships())},
       {"configuration", configuration},
       {"density",
        Value::floating(nodes < 2 ? 0 : static_cast<double>(projection.relationships()) / (nodes * (nodes - 1)))},
       {"creationTime", moment(projection.created)},
       {"modificationTime", moment(projection.modified)},
       {"schema", described_schema(projection, false)},
       {"schemaWithOrientation", described_schema(projection, true)}},
      call.procedure.outputs);
}

RowSource list_projections(const Call& call) {
  const Projections projections(call.query);
  std::vector<Row> rows;
  for (const std::string& name : call.arguments[0].is_null() ? projections.names() : Names{call.graph_name()}) {
    if (const SharedProjection found = projections.find(name)) rows.push_back(described_projection(call, name, *found));
  }
  if (!call.arguments[0].is_null()) return rows_from(std::move(rows));
  for (const Projections::OfOther& other : projections.of_others())
    rows.push_back(described_projection(call, other.name, *other.projection, other.user));
  return rows_from(std::move(rows));
}

// The other users who have the projection that gds.graph.drop names, on any member. Only an administrator finds any.
Names other_owners(const Call& drop) {
  const graph::AccessRights* rights = drop.query.options().procedure_context.rights;
  if (rights == nullptr || !rights->may_read_everything()) return {};
  const auto& columns = drop.procedure.outputs;  // a list has one more, at the front
  const auto column = [&](const Row& listed, std::string_view name) -> const Value& {
    return listed[1 + (std::ranges::find_if(columns, [&](const auto& c) { return c.name == name; }) - columns.begin())];
  };
  const std::vector<bool> yielded(columns.size() + 1, false);
  Names owners;
  const std::vector<Row> graphs = all_rows(perform(drop.query, "gds.graph.list", {Value()}, &yielded));
  for (const Row& row : graphs) {
    if (column(row, "graphName").as_string() != drop.graph_name()) continue;
    if (const Value* owner = column(row, "configuration").find("username")) owners.emplace_back(owner->as_string());
  }
  return owners;
}

// If the caller has no projection of that name and the call would fail, drops another user's projection instead,
// provided that exactly one user has a projection of that name.
RowSource combine_drops(const Call& call, const std::vector<Row>& rows, const std::string& silent) {
  if (!rows.empty() || !call.arguments[1].as_boolean()) return rows_from(rows);
  const Names owners = call.arguments[3].as_string().empty() ? other_owners(call) : Names();
  if (owners.empty()) refuse_unknown(call.query, call.graph_name(), silent);
  if (owners.size() > 1) {
    refuse(fmt::format("Several users have a projection `{}`: give one of {} as the username.", call.graph_name(),
                       fmt::join(owners, ", ")));
  }
  std::vector<Value> arguments = call.arguments;
  arguments[3] = Value::string(owners.front());
  return perform(call.query, "gds.graph.drop", std::move(arguments), call.yielded);
}

RowSource drop_projection(const Call& call) {
  const std::string_view database = call.arguments[2].as_string(), user = call.arguments[3].as_string();
  const std::optional<graph::DatabaseRecord> named = graph::find_database(call.query.view(), database);
  if (!database.empty() && (!named || named->number != call.query.view().database()))
    refuse(
        fmt::format("A projection of the database `{}` can only be dropped in a session on that database.", database));
  const SharedProjection dropped =
      Projections(call.query, user.empty() ? user_of(call.query) : std::string(user)).drop(call.graph_name());
  return dropped == nullptr ? rows_from({}) : rows_from({described_projection(call, call.graph_name(), *dropped)});
}

// Empty: all.
std::string_view wanted_job(const Call& call) {
  return call.arguments[0].is_null() ? std::string_view() : call.arguments[0].as_string();
}

RowSource list_progress(const Call& call) {
  constexpr size_t kBarLength = 10;
  constexpr int64_t kNanosPerDay = 86'400 * kNanosPerSecond;
  const std::string_view wanted = wanted_job(call);
  std::vector<Row> rows;
  for (const auto& job : Job::running(call.query)) {
    if (!wanted.empty() && job->id != wanted) continue;
    const double done = std::clamp(job->progress.load(std::memory_order_relaxed), 0.0, 1.0);
    const std::string bar(static_cast<size_t>(done * kBarLength), '#');
    rows.push_back(
        {Value::string(job->owner.name), Value::string(job->id), Value::string(job->task),
         Value::string(fmt::format("{:.2f}%", 100 * done)), Value::string(fmt::format("[{:~<{}}]", bar, kBarLength)),
         Value::string("RUNNING"), Value::local_time({job->started.count() % kNanosPerDay}),
         Value::string(fmt::format("{} seconds", (call.query.now() - job->started).count() / kNanosPerSecond))});
  }
  return rows_from(std::move(rows));
}

RowSource list_library(const Call& call) {
  const ProcedureRegistry& registry = *call.query.options().procedures;
  std::vector<Row> rows;
  const auto add = [&](const auto& entry, std::string_view type) {
    if (entry.name.starts_with("gds.") && entry.name != call.procedure.name &&
        entry.name.find(call.arguments[0].as_string()) != std::string::npos)
      rows.push_back({Value::string(entry.name), Value::string(entry.description), Value::string(entry.signature),
                      Value::string(type)});
  };
  for (const ProcedureInfo* procedure : registry.all()) add(*procedure, "procedure");
  for (const FunctionInfo* function : registry.functions()) add(*function, "function");
  return rows_from(std::move(rows));
}

void add_library_operations(Operations* all) {
  const auto constant = [](std::vector<Row> rows) {
    return [rows = std::move(rows)](const Call&) { return rows_from(rows); };
  };
  const Value version = Value::string(kVersion);
  add_operation(all, "gds.version", {}, columns("gdsVersion :: STRING"),
                "The version of Graph Data Science whose interface the gds procedures have.", Place::kHere,
                constant({{version}}));
  add_operation(
      all, "gds.debug.sysInfo", {}, columns("key :: STRING, value :: ANY"),
      "The version and edition, for clients of Graph Data Science.", Place::kHere,
      constant({{Value::string("gdsVersion"), version}, {Value::string("gdsEdition"), Value::string("Graft")}}));
  add_operation(all, "gds.debug.arrow", {},
                columns("listenAddress :: STRING, enabled :: BOOLEAN, running :: BOOLEAN, versions :: LIST<STRING>"),
                "Tells clients that there is no Arrow server.", Place::kHere,
                constant({{Value::string(""), Value::boolean(false), Value::boolean(false), Value::list({})}}));
  add_operation(all, "gds.license.state", {}, columns("isLicensed :: BOOLEAN, details :: STRING"),
                "As gds.isLicensed().", Place::kHere,
                constant({{Value::boolean(false), Value::string("Graft needs no licence key.")}}));
  add_operation(all, "gds.list", {{"name", "STRING", Value::string("")}},
                columns("name :: STRING, description :: STRING, signature :: STRING, type :: STRING"),
                "The gds procedures and functions whose names contain a text.", Place::kHere, list_library);
  add_operation(all, "gds.listProgress",
                {{"jobId", "STRING?", Value::string("")}, {"showCompleted", "BOOLEAN", Value::boolean(false)}},
                columns("username :: STRING, jobId :: STRING, taskName :: STRING, progress :: STRING, progressBar :: "
                        "STRING, status :: STRING, timeStarted :: LOCAL TIME, elapsedTime :: STRING"),
                "The algorithms and projections that are running, on all members.", Place::kEverywhere, list_progress)
      .combine = [](const Call& call, const std::vector<Row>& rows, const std::string& silent) {
    const std::string_view id = wanted_job(call);
    if (rows.empty() && !id.empty()) refuse(fmt::format("No task with job id `{}` was found.{}", id, silent));
    return rows_from(rows);
  };
}

}  // namespace

RowSource keep_projection(const Call& call, Projection projection, const Config& config, Stopwatch* watch,
                          graph::Map row) {
  projection.configuration = config.effective();
  row.insert(row.end(), {{"graphName", call.arguments[0]},
                         {"nodeCount", count_value(projection.nodes())},
                         {"relationshipCount", count_value(projection.relationships())},
                         {"projectMillis", watch->lap()}});
  Projections(call.query).add(call.graph_name(), std::move(projection));
  return call.row(row);
}

void add_catalog_operations(Operations* all) {
  const std::string counts = "graphName :: STRING, nodeCount, relationshipCount, projectMillis";
  const std::string described =
      "graphName :: STRING, database :: STRING, databaseLocation :: STRING, memoryUsage :: STRING, sizeInBytes, "
      "nodeCount, relationshipCount, configuration :: MAP, density :: FLOAT, creationTime :: ZONED DATETIME, "
      "modificationTime :: ZONED DATETIME, schema :: MAP, schemaWithOrientation :: MAP";
  const ProcedureInput nodes{"nodeProjection", "ANY", {}}, relationships{"relationshipProjection", "ANY", {}};
  add_operation(all, "gds.graph.project", {graph_input(), nodes, relationships, config_input()},
                columns("nodeProjection :: MAP, relationshipProjection :: MAP, " + counts),
                "Copies some labels, types and properties into a projection for algorithms.", Place::kHere,
                project_natively)
      .changes_projection = true;
  add_operation(all, "gds.graph.project.estimate", {nodes, relationships, config_input()}, estimate_columns(),
                "The memory that a projection needs.", Place::kHere, estimate_projection);
  Operation& by_queries =
      add_operation(all, "gds.graph.project.cypher",
                    {graph_input(), {"nodeQuery", "STRING", {}}, {"relationshipQuery", "STRING", {}}, config_input()},
                    columns("nodeQuery :: STRING, relationshipQuery :: STRING, " + counts),
                    "Makes a projection from the rows of two queries.", Place::kHere, project_by_queries);
  by_queries.changes_projection = by_queries.takes_entities = true;
  add_operation(all, "gds.graph.project.cypher.estimate",
                {{"nodeQuery", "STRING", {}}, {"relationshipQuery", "STRING", {}}, config_input()}, estimate_columns(),
                "The memory that a projection from two queries needs.", Place::kHere, estimate_by_queries)
      .takes_entities = true;
  add_operation(all, "gds.graph.list", {{"graphName", "STRING?", Value()}},
                columns("degreeDistribution :: MAP, " + described),
                "The user's projections, on all members. An administrator sees those of all users.", Place::kEverywhere,
                list_projections);
  add_operation(
      all, "gds.graph.exists", {graph_input()}, columns("graphName :: STRING, exists :: BOOLEAN"),
      "Whether the user has this projection, on any member.", Place::kHere, [](const Call& call) {
        return rows_from({{call.arguments[0], Value::boolean(exists_anywhere(call.query, call.graph_name()))}});
      });
  Operation& drop = add_operation(all, "gds.graph.drop",
                                  {{"graphName", "ANY", {}},
                                   {"failIfMissing", "BOOLEAN", Value::boolean(true)},
                                   {"dbName", "STRING", Value::string("")},
                                   {"username", "STRING", Value::string("")}},
                                  columns(described),
                                  "Frees a projection, or a list of them. An administrator may name another user.",
                                  Place::kEverywhere, drop_projection);
  drop.changes_projection = true;
  drop.combine = combine_drops;
  add_library_operations(all);
}

}  // namespace graft::cypher::gds
