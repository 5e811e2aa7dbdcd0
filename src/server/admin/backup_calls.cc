#include "server/admin/backup_calls.h"

#include "backup/sessions.h"

namespace graft::server {
namespace {

constexpr env::Duration kBackupConfirmTime = std::chrono::seconds(5);

// Runs on a worker. Returns the procedure's single value, or null for no row.
using BackupStep = Result<graph::Value> (*)(backup::Sessions&, const std::vector<graph::Value>& arguments);

Result<graph::Value> begin_backup(backup::Sessions& sessions, const std::vector<graph::Value>&) {
  GRAFT_TRY_ASSIGN(const std::string id, sessions.begin());
  return graph::Value::string(id);
}

Result<graph::Value> read_backup(backup::Sessions& sessions, const std::vector<graph::Value>& arguments) {
  if (arguments[1].type() != graph::ValueType::kBytes)
    return Error{ErrorCode::kArgument, "request must be a byte array."};
  GRAFT_TRY_ASSIGN(const std::string answer, sessions.answer(arguments[0].as_string(), arguments[1].as_bytes()));
  return graph::Value::bytes(answer);
}

Result<graph::Value> end_backup(backup::Sessions& sessions, const std::vector<graph::Value>& arguments) {
  sessions.end(arguments[0].as_string());
  return graph::Value();
}

// may_confirm: the first argument says whether this member has to catch up with the leader before the step.
ServerCallHandler backup_handler(BackupStep step, bool may_confirm) {
  auto run = [step, may_confirm](const StatementSetting& setting, const cypher::ServerCall& call, const Statement&,
                                 const ServerCallHandler::Done& done) {
    // EXECUTE ADMIN PROCEDURES is not enough: pages contain password hashes, and data that privileges hide.
    if (setting.rights != nullptr && !setting.rights->may_read_everything())
      return done(Error{ErrorCode::kForbidden,
                        "A backup needs a user with the role admin from whom no DENY hides data, users or roles."});
    const auto work = [step, sessions = setting.services->backups,
                       arguments = call.arguments]() -> Result<ServerCallHandler::Rows> {
      GRAFT_TRY_ASSIGN(const graph::Value answer, step(*sessions, arguments));
      ServerCallHandler::Rows rows;
      if (!answer.is_null()) rows.emplace_back(1, answer);
      return rows;
    };
    const auto start = [&worker = setting.services->worker, work, done] {
      worker.post([work, done] { done(with_memory_errors(work)); });
    };
    if (!may_confirm || !call.arguments[0].as_boolean()) return start();
    setting.services->replica.read(
        {.linearizable = true, .timeout = kBackupConfirmTime},
        [start, done](const Result<replication::ReadVersion>& read) { read.ok() ? start() : done(read.error()); });
  };
  return {std::move(run), CallEffect::kOnMember};
}

}  // namespace

ServerCallHandler begin_backup_handler() { return backup_handler(begin_backup, true); }
ServerCallHandler read_backup_handler() { return backup_handler(read_backup, false); }
ServerCallHandler end_backup_handler() { return backup_handler(end_backup, false); }

}  // namespace graft::server
