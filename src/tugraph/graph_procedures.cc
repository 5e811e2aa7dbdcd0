// TuGraph's dbms.graph.*: its graphs are our databases.

#include <algorithm>

#include "cypher/access/database_editor.h"
#include "cypher/procedures/builtin.h"
#include "cypher/procedures/database_options.h"

namespace graft::cypher {

using graph::DatabaseRecord;
using graph::Value;

namespace {

constexpr uint32_t kGraphSizeShift = 30;                                  // sizes are in GB
constexpr int64_t kUnlimitedGraphSize = 4096, kLargestGraphSize = 16384;  // TuGraph's default, and its maximum

std::string graph_argument(const ProcedureCall& call) { return std::string(call.arguments[0].as_string()); }

Row graph_row(const DatabaseRecord& database) {
  const std::optional<uint64_t> bytes = database.options.max_bytes;
  const int64_t size = bytes ? static_cast<int64_t>((*bytes - 1) >> kGraphSizeShift) + 1 : kUnlimitedGraphSize;
  return {Value::string(database.name), Value::map({{"description", Value::string(database.options.description)},
                                                    {"max_size_GB", Value::integer(size)}})};
}

void set_graph_size(const ProcedureCall& call, const Value& size, graph::DatabaseOptions* options) {
  if (size.type() != graph::ValueType::kInteger || size.as_integer() < 0 || size.as_integer() > kLargestGraphSize)
    throw_error(ErrorCode::kArgument, "max_size_GB must be an integer up to 16384, or 0 for no limit.");
  set_database_option(call.query, "maxSize", Value::integer(size.as_integer() << kGraphSizeShift), options);
}

void create_graph(const ProcedureCall& call) {
  graph::DatabaseOptions options;
  set_database_option(call.query, "description", call.arguments[1], &options);
  set_graph_size(call, call.arguments[2], &options);
  DatabaseEditor(call.query).create(checked_graph_name(graph_argument(call)), std::move(options));
}

void modify_graph(const ProcedureCall& call) {
  DatabaseEditor(call.query).alter(graph_argument(call), false, std::nullopt, [&](graph::DatabaseOptions* options) {
    for (const auto& [key, value] : call.arguments[1].as_map()) {
      if (key == "description") set_database_option(call.query, key, value, options);
      else if (key == "max_size_GB") set_graph_size(call, value, options);
    }
  });
}

template <class Shown>
std::unique_ptr<ProcedureRows> graph_rows(const ProcedureCall& call, Shown&& shown) {
  std::vector<Row> rows;
  for (const DatabaseRecord& database : graph::all_databases(call.query.view())) {
    call.query.tick();
    if (shown(database.name)) rows.push_back(graph_row(database));
  }
  return make_rows(std::move(rows));
}

bool caller_knows_graph(const ProcedureCall& call, const std::string& name) {
  return call.caller.rights == nullptr || call.caller.rights->may_know_of(name);
}

std::unique_ptr<ProcedureRows> list_graphs(const ProcedureCall& call) {
  return graph_rows(call, [&](const std::string& name) { return caller_knows_graph(call, name); });
}

std::unique_ptr<ProcedureRows> list_user_graphs(const ProcedureCall& call) {
  const std::string user = graph_argument(call);
  if (user != call.caller.user) require_privilege(call.query, graph::PrivilegeAction::kShowUser, "SHOW USER");
  if (!graph::find_user(call.query.view(), user)) throw_error(ErrorCode::kArgument, "There is no user '" + user + "'.");
  const graph::AccessRights rights(call.query.view(), user);
  return graph_rows(call, [&](const std::string& name) {
    return rights.allows_in(name, graph::PrivilegeAction::kAccess) &&
           rights.allows_in(name, graph::PrivilegeAction::kTraverse);
  });
}

std::unique_ptr<ProcedureRows> get_graph_info(const ProcedureCall& call) {
  const std::string name = graph_argument(call);
  const std::optional<DatabaseRecord> database = graph::find_database(call.query.view(), name);
  if (!caller_knows_graph(call, database ? database->name : name)) refuse_command("dbms.graph.getGraphInfo");
  if (!database) throw_error(ErrorCode::kDatabaseNotFound, graph::no_such_database(name).message);
  return make_rows({graph_row(*database)});
}

}  // namespace

void add_graph_procedures(ProcedureRegistry& registry) {
  const auto changes = [&](std::string name, std::vector<ProcedureInput> inputs, std::string description,
                           void (*change)(const ProcedureCall&), Effects effects = {Effect::kChangesDatabases}) {
    registry.add({.name = std::move(name),
                  .inputs = std::move(inputs),
                  .mode = ProcedureMode::kWrite,
                  .effects = effects,
                  .description = std::move(description),
                  .call = [change](const ProcedureCall& call) {
                    change(call);
                    return make_rows({});
                  }});
  };
  const ProcedureInput name{"graph_name", "STRING", {}};
  changes("dbms.graph.createGraph",
          {name, {"description", "STRING", Value::string("")}, {"max_size_GB", "INTEGER", Value::integer(0)}},
          "Creates an empty database. A size of 0 is no limit.", create_graph);
  changes("dbms.graph.deleteGraph", {name}, "Drops a database, with its aliases and the privileges on it.",
          [](const ProcedureCall& call) { DatabaseEditor(call.query).drop(graph_argument(call), false, true); },
          {Effect::kChangesDatabases, Effect::kFreesSpace});
  changes("dbms.graph.modGraph", {name, {"config", "MAP", {}}}, "Changes a database's description or max_size_GB.",
          modify_graph);
  const std::vector<ProcedureOutput> outputs = {{"graph_name", "STRING"}, {"configuration", "MAP"}};
  registry.add_reading("dbms.graph.listGraphs", {}, outputs, "The databases that the caller may know of.", list_graphs,
                       {Effect::kReadsRecords});
  registry.add_reading("dbms.graph.listUserGraphs", {{"user_name", "STRING", {}}}, outputs,
                       "The databases that a user may read.", list_user_graphs, {Effect::kReadsRecords});
  registry.add_reading("dbms.graph.getGraphInfo", {name}, outputs, "One database.", get_graph_info,
                       {Effect::kReadsRecords});
}

}  // namespace graft::cypher
