#include "server/statement/admission.h"

#include <fmt/format.h>

#include "server/audit/audited.h"
#include "server/statement/containment.h"
#include "server/statement/refusals.h"

namespace graft::server {
namespace {

Status check_runs_in(const DatabaseChoice& database, const Statement& statement, const cypher::PreparedQuery& query) {
  const cypher::Effects effects = query.effects();
  if (!effects.needs_graph()) return {};
  if (database.homeless) return *database.homeless;
  if (database.system) return effects.runs_on_system() ? Status() : not_on_system_error(statement.text);
  const bool writes = effects.has(cypher::Effect::kWritesGraph) && query.mode() != cypher::QueryMode::kExplain;
  GRAFT_TRY(graph::check_complete(database.record));
  if (writes || query.effects_outside_use().uses_graph()) GRAFT_TRY(graph::check_has_graph(database.record));
  if (writes && database.is_past()) {
    return Error{ErrorCode::kDatabaseReadOnly,
                 "No write operations are allowed: '" + database.full_name() +
                     "' is the past. Use db.undo, db.snapshot.restore, or CREATE DATABASE ... AS COPY OF ... AT."};
  }
  // Writes always run on the current version, even writes of system records.
  if (database.is_past() && effects.changes_records()) {
    return Error{ErrorCode::kDatabaseReadOnly, "A statement that reads the past, '" + database.full_name() +
                                                   "', cannot change users or databases: use two statements."};
  }
  return writes ? graph::check_writable(database.record) : graph::check_online(database.record);
}

}  // namespace

Status admit(const StatementSetting& setting, const Statement& statement, const cypher::PreparedQuery& query,
             AccessMode mode) {
  const DatabaseChoice& database = *setting.database;
  GRAFT_TRY(check_quarantine(setting, query.fingerprint()));
  GRAFT_TRY(check_runs_in(database, statement, query));
  // The installation has checked this, but a restored backup may hold any text.
  if (setting.is_stored &&
      (query.effects().changes_records() || query.calls_server() || query.type() == cypher::QueryType::kSchema))
    return Error{ErrorCode::kForbidden, "A trigger or job can change only nodes and relationships."};
  if (const auto entry = statement.entry.lock())
    entry->note_database(database.record, query.effects().needs_graph() && !database.system);
  if (setting.must_change_password() && !query.effects().only({cypher::Effect::kChangesOwnPassword}))
    return password_expired_error();
  if (!setting.impersonator.empty()) {
    GRAFT_CHECK(setting.rights != nullptr && setting.rights->user() != setting.impersonator);
    if (query.effects().changes_records()) {
      return Error{
          ErrorCode::kForbidden,
          "Users, roles and databases cannot be changed while impersonating a user: use a session of your own."};
    }
  }
  if (mode == AccessMode::kRead && query.type() != cypher::QueryType::kRead &&
      query.mode() != cypher::QueryMode::kExplain)
    return write_in_read_mode();
  const AuditLog* audit = setting.services->audit;
  if (audit == nullptr) return {};
  const std::optional<AuditEvent> event = audited_as(audit, &query);
  return event && is_change(*event) ? audit->check_writable(query.only_frees_space()) : Status();
}

Error too_many_transactions(const graph::DatabaseRecord& database) {
  return {ErrorCode::kOverloaded,
          fmt::format("The database '{0}' has reached its limit of {1} transactions on this member. Try again when one "
                      "has ended, or raise it with ALTER DATABASE `{0}` SET OPTION maxConcurrentTransactions.",
                      database.name, database.options.limits.transactions.value_or(UINT64_MAX))};
}

void apply_time_limit(const graph::DatabaseRecord& database, Statement* statement) {
  const env::Duration timeout = std::chrono::milliseconds(database.options.limits.timeout_ms.value_or(0));
  if (timeout == env::Duration(0) || (statement->timeout != env::Duration(0) && statement->timeout <= timeout)) return;
  statement->timeout = timeout;
  statement->timeout_code = ErrorCode::kTimeout;
  statement->timeout_setting = "the database's option transactionTimeout";
}

Status admit_to_tenant(const StatementSetting& setting, Statement* statement) {
  Tenant& tenant = setting.tenant();
  if (setting.about_server == nullptr) {
    const graph::DatabaseRecord& database = setting.database->record;
    const std::shared_ptr<RunningTransaction> entry = statement->entry.lock();
    const uint64_t most = database.options.limits.transactions.value_or(UINT64_MAX);
    // Background runs wait for each other instead (BackgroundStatements), so that they take no client's place.
    if (entry != nullptr && !setting.is_stored && !entry->join_tenant(tenant, most))
      return too_many_transactions(database);
    apply_time_limit(database, statement);
  }
  if (statement->memory == nullptr || statement->memory->move_to(setting.charged_pool())) return {};
  return statement->memory->refusal("parameters of this size, which can be sent in smaller batches");
}

Status admit_again(StatementSetting* setting, const Statement& statement, const cypher::PreparedQuery& query) {
  GRAFT_TRY(renew_setting(setting));
  return admit(*setting, statement, query, AccessMode::kWrite);
}

}  // namespace graft::server
