// TuGraph's dbms.task.*.
#include "cypher/procedures/builtin.h"
#include "cypher/runtime/query_context.h"
#include "tugraph/tugraph_procedures.h"

namespace graft::cypher {
namespace {

using graph::Value;

ServerInformation& server_of(const ProcedureCall& call) {
  ServerInformation* server = call.query.options().server;
  if (server == nullptr) throw_error(ErrorCode::kUnsupported, "This procedure needs a server to answer it");
  return *server;
}

// TuGraph's form of SHOW TRANSACTIONS: its tasks are our transactions.
std::unique_ptr<ProcedureRows> list_tasks(const ProcedureCall& call) {
  std::vector<Row> rows;
  for (graph::Map& entries : server_of(call).transactions(call.caller)) {
    const Value transaction = Value::map(std::move(entries));
    rows.push_back({Value::map({{"elapsed_time", *transaction.find("elapsedTime")},
                                {"task_id", *transaction.find("transactionId")},
                                {"task_name", *transaction.find("currentQuery")},
                                {"user", *transaction.find("username")}})});
  }
  return make_rows(std::move(rows));
}

std::unique_ptr<ProcedureRows> terminate_task(const ProcedureCall& call) {
  const std::string id(call.arguments[0].as_string());
  std::vector<graph::Map> answers = server_of(call).terminate({id}, call.caller);
  for (graph::Map& entries : answers) {
    const Value answer = Value::map(std::move(entries));
    if (answer.find("username")->is_null())
      throw_error(ErrorCode::kProcedureCallFailed,
                  "There is no task '" + id + "'; dbms.task.listTasks lists those that run");
  }
  return make_rows({});
}

}  // namespace

void add_task_procedures(ProcedureRegistry& registry) {
  ProcedureInfo list;
  list.name = "dbms.task.listTasks";
  list.outputs = {{"tasks_info", "MAP"}};
  list.mode = ProcedureMode::kDbms;
  list.effects = {Effect::kAsksMember};
  list.description = "The transactions that run on this server; all of them for administrators.";
  list.call = list_tasks;
  registry.add(std::move(list));
  ProcedureInfo terminate;
  terminate.name = "dbms.task.terminateTask";
  terminate.inputs = {{"task_id", "STRING", {}}};
  terminate.mode = ProcedureMode::kDbms;
  terminate.effects = {Effect::kAsksMember};
  terminate.description = "Ends a transaction of dbms.task.listTasks.";
  terminate.call = terminate_task;
  registry.add(std::move(terminate));
}

}  // namespace graft::cypher
