// Procedures about the server and its features.
#include "base/version.h"
#include "cypher/functions/registry.h"
#include "cypher/procedures/builtin.h"
#include "cypher/procedures/stored_routines.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {
namespace {

using graph::Value;

std::unique_ptr<ProcedureRows> list_procedures(const ProcedureRegistry& registry) {
  std::vector<Row> rows;
  for (const ProcedureInfo* p : registry.all()) {
    bool writes = p->mode == ProcedureMode::kWrite || p->mode == ProcedureMode::kSchema;
    rows.push_back({Value::string(p->name), Value::string(p->signature), Value::boolean(!writes),
                    Value::string(p->description), Value::string(mode_name(p->mode))});
  }
  return make_rows(std::move(rows));
}

std::unique_ptr<ProcedureRows> list_functions(const ProcedureRegistry& registry) {
  std::vector<Row> rows;
  for (const FunctionInfo* f : registry.functions()) {
    rows.push_back({Value::string(f->name), Value::string(f->signature), Value::string(f->category),
                    Value::string(f->description), Value::boolean(f->aggregating)});
  }
  return make_rows(std::move(rows));
}

// Tools check these names and the version, and use several databases only with this edition.
std::unique_ptr<ProcedureRows> components(const ProcedureCall&) {
  auto row = [](std::string_view name, std::string_view version) -> Row {
    return {Value::string(name), Value::list({Value::string(version)}), Value::string("enterprise")};
  };
  return make_rows({row("Neo4j Kernel", kNeo4jVersion), row("Graft", kVersion)});
}

// The identity of database 0 is that of the cluster, see db.bolt.getRaftStatus.
std::unique_ptr<ProcedureRows> info(const ProcedureCall& call) {
  const graph::DatabaseNo number = call.caller.database;
  return make_rows({{Value::string(number == 0 ? "" : std::to_string(number)),
                     Value::string(call.query.options().database), Value()}});
}

std::unique_ptr<ProcedureRows> ping(const ProcedureCall&) { return make_rows({{Value::boolean(true)}}); }

}  // namespace

void add_system_procedures(const std::shared_ptr<ProcedureRegistry>& registry) {
  auto add = [&](std::string name, std::vector<ProcedureOutput> outputs, std::string description,
                 ProcedureFunction call) {
    ProcedureInfo p;
    p.name = std::move(name);
    p.outputs = std::move(outputs);
    p.mode = ProcedureMode::kDbms;
    p.effects = {Effect::kAsksMember};
    p.description = std::move(description);
    p.call = std::move(call);
    registry->add(std::move(p));
  };
  add("dbms.procedures",
      {{"name", "STRING"},
       {"signature", "STRING"},
       {"read_only", "BOOLEAN"},
       {"description", "STRING"},
       {"mode", "STRING"}},
      "All procedures.", [](const ProcedureCall& call) { return list_procedures(*callable_routines(call.query)); });
  add("dbms.functions",
      {{"name", "STRING"},
       {"signature", "STRING"},
       {"category", "STRING"},
       {"description", "STRING"},
       {"aggregating", "BOOLEAN"}},
      "All functions.", [](const ProcedureCall& call) { return list_functions(*callable_routines(call.query)); });
  add("dbms.components", {{"name", "STRING"}, {"versions", "LIST<STRING>"}, {"edition", "STRING"}},
      "The server's components and their versions.", components);
  add("db.info", {{"id", "STRING"}, {"name", "STRING"}, {"creationDate", "STRING"}}, "Information about the database.",
      info);
  add("db.ping", {{"success", "BOOLEAN"}}, "True: the server answers.", ping);
}

}  // namespace graft::cypher
