#include "server/session/statement.h"

#include <algorithm>

#include "graph/access/access_rights.h"
#include "server/session/refusals.h"

namespace graft::server {

TimeLimit time_limit(env::Duration clients, env::Duration servers) {
  const bool own = clients > env::Duration(0) && (servers == env::Duration(0) || clients <= servers);
  return own ? TimeLimit{clients, ErrorCode::kClientTimeout} : TimeLimit{servers, ErrorCode::kTimeout};
}

replication::ReadRequest read_request(const TransactionExtra& extra, bool linearizable) {
  replication::ReadRequest request;
  request.bookmarks = extra.bookmarks;
  request.linearizable = linearizable;
  if (extra.timeout > env::Duration(0)) request.timeout = std::min(request.timeout, extra.timeout);
  return request;
}

Status renew_rights(const graph::GraphView& newest, const std::string& database, StatementSetting* setting) {
  if (setting->rights == nullptr) return {};
  if (!setting->rights->hold_in(newest)) setting->rights = setting->services->rights->of(setting->user, newest);
  const graph::AccessRights& rights = *setting->rights;
  if (rights.unlimited() || (rights.is_active() && is_system_database(database))) return {};
  return rights.check_access();
}

Result<Prepared> prepare(const StatementSetting& setting, const Statement& statement, const graph::GraphView& view,
                         RunOn role) {
  cypher::QueryEngine& engine = setting.services->engine;
  if (role == RunOn::kIo) {
    Prepared known = engine.find_prepared(statement.text, view);
    const bool runs_alone = known != nullptr && known->mode() != cypher::QueryMode::kExplain &&
                            !known->is_server_call() && !known->asks_server();
    return runs_alone ? std::move(known) : nullptr;
  }
  const env::Duration begun = setting.services->clock.monotonic();
  auto prepared = engine.prepare(statement.text, view);
  if (auto* error = std::get_if<cypher::QueryError>(&prepared)) return to_error(*error);
  std::get<Prepared>(prepared)->running_time().note_planning(setting.services->clock.monotonic() - begun);
  return std::get<Prepared>(std::move(prepared));
}

cypher::ExecutionOptions execution_options(const StatementSetting& setting, const Statement& statement,
                                           const graph::GraphView& view, graph::GraphTransaction* transaction) {
  const StatementServices& services = *setting.services;
  cypher::ExecutionOptions options;
  options.parameters = statement.parameters;
  options.timeout = statement.timeout;
  options.timeout_code = statement.timeout_code;
  options.timers = services.timers;
  options.memory_budget_bytes = services.limits.memory_bytes;
  options.memory_pool = services.limits.memory_pool;
  options.change_bytes = services.limits.change_bytes;
  options.server = services.information;
  options.imports = services.imports;
  options.clock = &services.clock;
  options.random = &services.random;
  if (statement.sources != nullptr) {
    options.clock = statement.sources.get();
    options.random = statement.sources.get();
  }
  options.database = graph::kGraphName;
  options.procedure_context = {&view, transaction, setting.user, setting.rights.get()};
  return options;
}

Error to_error(const cypher::QueryError& error) { return {error.code, error.message}; }

}  // namespace graft::server
