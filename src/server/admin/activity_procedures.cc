#include "server/admin/activity_procedures.h"

#include <algorithm>

#include <fmt/format.h>

#include "env/printable.h"
#include "server/admin/health_procedures.h"
#include "server/cluster/member_survey.h"

namespace graft::server {
namespace {

using graph::Value;
using OwnRows = std::function<MemberClients::Rows(const std::vector<Value>& arguments)>;

void survey_members(const StatementSetting& setting, const cypher::ServerCall& call,
                    const ServerCallHandler::Done& done) {
  const cypher::ProcedureInfo* procedure = call.procedure;
  const std::shared_ptr<MemberClients> clients = setting.members.lock();
  if (clients == nullptr)
    return done(Error{ErrorCode::kProcedureCallFailed, procedure->name + " needs the login of a connected client."});
  graph::Map parameters;
  std::string arguments;
  for (size_t i = 0; i + 1 < call.arguments.size(); ++i) {
    parameters.emplace_back(procedure->inputs[i].name, call.arguments[i]);
    arguments += fmt::format("${}, ", procedure->inputs[i].name);
  }
  ask_all_members(*clients, setting.services->replica.health(),
                  fmt::format("CALL {}({}true)", procedure->name, arguments), parameters,
                  [done, procedure](const Result<RowsByMember>& answers) {
                    answers.ok() ? done(rows_of_members(*answers, *procedure)) : done(answers.error());
                  });
}

// Adds an administrators' procedure that lists the rows of all members. The procedure calls itself on each member, with
// a last argument `local` that restricts the answer to that member's own rows.
void add_survey(cypher::ProcedureRegistry& registry, cypher::ProcedureInfo info, OwnRows own_rows) {
  info.inputs.push_back({"local", "BOOLEAN", Value::boolean(false)});
  info.outputs.insert(info.outputs.begin(), cypher::ProcedureOutput{"node_id", "INTEGER"});
  info.outputs.push_back({"error", "STRING"});
  info.mode = cypher::ProcedureMode::kDbms;
  info.effects = {cypher::Effect::kAsksMember};
  info.admin = info.server_side = true;
  auto run = [own_rows = std::move(own_rows)](const StatementSetting& setting, const cypher::ServerCall& call,
                                              const Statement&, const ServerCallHandler::Done& done) {
    if (!call.arguments.back().as_boolean()) return survey_members(setting, call, done);
    done(rows_of_members({{setting.services->replica.self(), own_rows(call.arguments)}}, *call.procedure));
  };
  info.server_handler = ServerCallHandler{std::move(run)};
  registry.add(std::move(info));
}

Value activity_row(const ActivitySample& sample) {
  const auto number = [](std::optional<double> value) { return value ? Value::floating(*value) : Value(); };
  return Value::map(
      {{"time", wall_time_value(sample.time)},
       {"statements_per_s", number(sample.statements_per_second)},
       {"errors_per_s", number(sample.errors_per_second)},
       {"mean_ms", number(sample.mean_ms)},
       {"p99_ms", number(sample.p99_ms)},
       {"waiting_writes", number(sample.waiting_writes)},
       {"waiting_for_disk", number(sample.waiting_for_disk)},
       {"memory_bytes", cypher::count_value(sample.memory_bytes)},
       {"disk_free_bytes", sample.disk_free_bytes ? cypher::count_value(*sample.disk_free_bytes) : Value()}});
}

}  // namespace

void add_activity_procedures(cypher::ProcedureRegistry& registry, const ActivityHistory& activity,
                             const backup::Schedule& backups) {
  add_survey(registry,
             {.name = "db.bolt.listActivity",
              .inputs = {{"seconds", "INTEGER", Value::integer(3600)}},
              .outputs = {{"time", "ZONED DATETIME"},
                          {"statements_per_s", "FLOAT"},
                          {"errors_per_s", "FLOAT"},
                          {"mean_ms", "FLOAT"},
                          {"p99_ms", "FLOAT"},
                          {"waiting_writes", "FLOAT"},
                          {"waiting_for_disk", "FLOAT"},
                          {"memory_bytes", "INTEGER"},
                          {"disk_free_bytes", "INTEGER"}},
              .description = "The load of each member in steps of 5 s, for up to an hour."},
             [&activity](const std::vector<Value>& arguments) {
               const std::chrono::seconds span(std::clamp<int64_t>(arguments[0].as_integer(), 0, 3600));
               MemberClients::Rows rows;
               for (const ActivitySample& sample : activity.latest(span)) rows.push_back(activity_row(sample));
               return rows;
             });
  add_survey(registry,
             {.name = "db.bolt.listBackupStatus",
              .outputs = {{"status", "STRING"}},
              .description = "Each member's scheduled backups. The leader's row has the last success and any failure."},
             [&backups](const std::vector<Value>&) {
               const std::string report = env::printable(backups.report(), 2000);
               return MemberClients::Rows{Value::map({{"status", report.empty() ? Value() : Value::string(report)}})};
             });
}

}  // namespace graft::server
