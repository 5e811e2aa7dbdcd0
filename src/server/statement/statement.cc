#include "server/statement/statement.h"

#include <algorithm>

#include <absl/cleanup/cleanup.h>

#include "graph/access/access_rights.h"
#include "server/statement/containment.h"

namespace graft::server {
namespace {

constexpr uint64_t kUnchargedPlanBytes = 256 << 10;

// Checks that the client may use the plan, and charges the plan's memory.
Result<Prepared> admit_plan(Prepared plan, const StatementSetting& setting) {
  if (setting.is_tugraph_client && plan->needs_dialect()) {
    return Error{ErrorCode::kSemantic,
                 "substring() counts from 1 in TuGraph, and from 0 in Cypher. Choose one: set \"dialect\" to "
                 "\"tugraph\" or \"cypher\" in the configuration of all members."};
  }
  if (plan->memory_bytes() <= kUnchargedPlanBytes) return plan;
  const auto held = std::make_shared<std::pair<Prepared, cypher::MemoryShare>>(std::move(plan), setting.new_share());
  if (!held->second.resize(held->first->memory_bytes())) return held->second.refusal("the plan of this query");
  return Prepared(held, held->first.get());
}

}  // namespace

void StatementSetting::choose_tenant(bool is_about_server) {
  about_server = nullptr;
  if (!is_about_server) {
    memory_pool()->set_limit(database->record.options.limits.memory_bytes.value_or(cypher::MemoryPool::kUnlimited));
    if (account == nullptr || account->parent() != memory_pool())
      account = cypher::MemoryPool::open_account(memory_pool());
    return;
  }
  account = nullptr;
  Tenants& tenants = *services->tenants;
  about_server =
      rights == nullptr || rights->is_administrator() ? &tenants.administration() : &tenants.of(Tenants::kSystem);
}

bool StatementSetting::has_limits() const {
  const graph::DatabaseOptions& options = database->record.options;
  return options.max_bytes || options.query_memory_bytes || options.limits.memory_bytes;
}

StatementSetting::MemoryLimit StatementSetting::memory_limit() const {
  MemoryLimit lowest{services->limits.memory_bytes, "query_memory_mb"};
  if (about_server != nullptr) return lowest;
  const graph::DatabaseOptions& options = database->record.options;
  for (const MemoryLimit& own :
       {MemoryLimit{options.query_memory_bytes.value_or(UINT64_MAX), "the database's option queryMemory"},
        MemoryLimit{options.limits.memory_bytes.value_or(UINT64_MAX), "the database's option totalQueryMemory"}}) {
    if (own.bytes < lowest.bytes) lowest = own;
  }
  return lowest;
}

env::Duration retention_start(const env::Clock& clock, const replication::Replica& replica) {
  return std::max(clock.wall(), replica.cluster_time().value_or(env::Duration(0)));
}

replication::Author author_of(const StatementSetting& setting, const std::weak_ptr<RunningTransaction>& registered) {
  const std::shared_ptr<RunningTransaction> entry = registered.lock();
  return std::make_shared<const graph::CommitAuthor>(
      entry != nullptr ? entry->author()
                       : graph::CommitAuthor{.user = setting.user, .impersonator = setting.impersonator});
}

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

Result<Prepared> prepare(const StatementSetting& setting, const Statement& statement, const graph::GraphView& view,
                         RunOn role, env::Duration time) {
  cypher::QueryEngine& engine = setting.services->engine;
  const bool entity_parameters = setting.is_stored;
  if (Prepared known = engine.find_prepared(statement.text, view, entity_parameters))
    return admit_plan(std::move(known), setting);
  if (role == RunOn::kIo) return Prepared();
  if (!setting.services->quarantine->empty())
    GRAFT_TRY(check_quarantine(setting, cypher::statement_fingerprint(statement.text)));
  if (role == RunOn::kControl) time = kTimeOnControl;
  const auto planning = std::make_shared<cypher::Planning>(execution_options(setting, statement, view, nullptr, time));
  statement.canceller->attach(planning);
  const absl::Cleanup detach = [&] { statement.canceller->detach(); };
  auto prepared = engine.prepare(statement.text, view, planning.get(), entity_parameters);
  if (auto* error = std::get_if<cypher::QueryError>(&prepared)) {
    if (role == RunOn::kControl && error->code == ErrorCode::kTimeout) return Prepared();
    return to_error(*error);
  }
  return admit_plan(std::get<Prepared>(std::move(prepared)), setting);
}

cypher::ExecutionOptions execution_options(const StatementSetting& setting, const Statement& statement,
                                           const graph::GraphView& view, graph::GraphTransaction* transaction,
                                           env::Duration time) {
  const StatementServices& services = *setting.services;
  cypher::ExecutionOptions options;
  options.parameters = statement.parameters;
  options.deleted_entities = statement.deleted_entities;
  const bool shortened =
      time != env::Duration(0) && (statement.timeout == env::Duration(0) || statement.timeout > time);
  options.timeout = shortened ? time : statement.timeout;
  options.timeout_code = shortened ? ErrorCode::kTimeout : statement.timeout_code;
  options.timers = services.timers;
  options.timeout_setting = statement.timeout_setting;
  if (!services.processors.empty()) {
    const uint64_t threads = setting.database->record.options.limits.threads.value_or(UINT64_MAX);
    options.processors = services.processors[std::clamp<uint64_t>(threads, 1, services.processors.size()) - 1];
  }
  const StatementSetting::MemoryLimit memory = setting.memory_limit();
  options.memory_budget_bytes = memory.bytes;
  options.memory_setting = memory.setting;
  options.memory_pool = setting.memory_pool();
  options.account = setting.account;
  options.shares_temp_space = setting.has_limits();
  options.change_bytes = services.limits.change_bytes;
  options.server = services.information;
  options.imports = services.imports;
  options.import_hosts = services.import_hosts;
  options.spill = services.spill;
  options.transaction_number = statement.transaction_number;
  options.transaction_time = statement.transaction_time;
  options.other_members = setting.other_members.get();
  if ((!view.is_version() || statement.server_calls != nullptr) && statement.effects == nullptr)
    statement.effects = std::make_shared<cypher::LibraryEffects>();
  options.effects = statement.effects;
  options.clock = &services.clock;
  options.random = &services.random;
  if (statement.sources != nullptr) {
    options.clock = statement.sources.get();
    options.random = statement.sources.get();
  }
  options.database = setting.database->name();
  options.composite = setting.database->composite;
  options.client = reported_client(setting);
  options.moment = setting.database->moment_text;
  options.change_wait = statement.change_wait;
  options.server_calls = statement.server_calls;
  options.copy = statement.copy;
  options.is_stored = setting.is_stored;
  options.other_graphs = statement.other_graphs;
  if (statement.run != nullptr) options.report = {statement.run, &statement.run->report};
  if (services.statistics != nullptr) options.scans = &services.statistics->scans();
  options.procedure_context = {&view, transaction, setting.user, setting.rights.get(), setting.database->number()};
  return options;
}

Error to_error(const cypher::QueryError& error) { return error.error(); }

}  // namespace graft::server
