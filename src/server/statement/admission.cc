#include "server/statement/admission.h"

#include "server/cluster/cluster_transactions.h"
#include "server/statement/refusals.h"

namespace graft::server {
namespace {

Status check_runs_in(const DatabaseChoice& database, const Statement& statement, const cypher::PreparedQuery& query) {
  if (!query.needs_graph()) return {};
  if (database.homeless) return *database.homeless;
  if (database.system) return check_runs_on_system(query, statement.text);
  const bool writes = query.type() != cypher::QueryType::kRead && query.mode() != cypher::QueryMode::kExplain;
  GRAFT_TRY(graph::check_complete(database.record));
  if (writes && database.is_past()) {
    return Error{ErrorCode::kDatabaseReadOnly,
                 "No write operations are allowed: '" + database.full_name() +
                     "' is the past. Use db.undo, or CREATE DATABASE ... AS COPY OF ... AT."};
  }
  return writes ? graph::check_writable(database.record) : graph::check_online(database.record);
}

}  // namespace

Status admit(const StatementSetting& setting, const Statement& statement, const cypher::PreparedQuery& query,
             const graph::GraphView& view, std::optional<cypher::ServerCall>* call) {
  const StatementServices& services = *setting.services;
  const DatabaseChoice& database = *setting.database;
  GRAFT_TRY(check_runs_in(database, statement, query));
  if (const auto entry = statement.entry.lock())
    entry->note_database(database.record, query.needs_graph() && !database.system);
  if (query.is_server_call() && query.mode() != cypher::QueryMode::kExplain) {
    auto made = services.engine.server_call(query, view, execution_options(setting, statement, view, nullptr));
    if (auto* error = std::get_if<cypher::QueryError>(&made)) return to_error(*error);
    *call = std::get<cypher::ServerCall>(std::move(made));
  }
  if (setting.must_change_password() && !query.changes_own_password()) return password_expired_error();
  if (services.audit == nullptr) return {};
  const std::optional<AuditEvent> event = audited_as(setting, &query, *call);
  return event && is_change(*event) ? services.audit->check_writable() : Status();
}

std::optional<AuditEvent> audited_as(const StatementSetting& setting, const cypher::PreparedQuery* query,
                                     const std::optional<cypher::ServerCall>& call) {
  const bool may_change = call && !is_transaction_procedure(call->procedure);
  return audited_as(setting.services->audit, query, may_change ? std::string_view(call->procedure) : "");
}

AuditEntry audit_entry(AuditEvent event, const StatementSetting& setting, const Statement& statement,
                       const Status& status) {
  AuditEntry entry = audit_entry(event, setting.user, setting.client, statement.text, status);
  if (setting.database->record.name != graph::kDefaultDatabase) entry.database = setting.database->record.name;
  return entry;
}

}  // namespace graft::server
