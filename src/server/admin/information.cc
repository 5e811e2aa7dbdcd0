#include "server/admin/information.h"

#include <algorithm>
#include <unordered_map>

#include <fmt/format.h>

#include "base/version.h"
#include "env/printable.h"
#include "env/trace_limited.h"
#include "graph/access/access_rights.h"
#include "graph/value/calendar.h"
#include "server/audit/iso_time.h"
#include "server/statement/quarantine_error.h"

namespace graft::server {
namespace {

using graph::Map;
using graph::Value;

Value shown_text(std::string_view s) { return Value::string(s); }

// Every user may see and terminate their own transactions.
bool may(const cypher::ProcedureContext& caller, graph::PrivilegeAction action, const RunningTransaction& transaction) {
  const TransactionOrigin& origin = transaction.origin();
  return caller.rights == nullptr ||
         graph::Owner{origin.impersonator_identity, origin.impersonator}.is(*caller.rights) ||
         origin.owner().is_open_to(*caller.rights, action, transaction.database(), *caller.view);
}

// An administrator who ends the transactions of a name must not hit a user who had that name before a renaming.
Value shown_user(const cypher::ProcedureContext& caller, const RunningTransaction& transaction) {
  const graph::Owner owner = transaction.origin().owner();
  if (caller.rights == nullptr) return shown_text(owner.name);
  return shown_text(owner.current_name(caller.view->everything().unrecorded()).value_or(owner.name));
}

Value instant(env::Duration wall) { return shown_text(iso_time(wall)); }

Value length(env::Duration d) {
  const int64_t nanos = std::chrono::duration_cast<std::chrono::milliseconds>(d).count() * 1'000'000;
  return Value::duration({0, 0, nanos / graph::kNanosPerSecond, static_cast<int32_t>(nanos % graph::kNanosPerSecond)});
}

std::string valid_values(const ConfigKey& key) {
  switch (key.type) {
    case KeyType::kText: return "a string";
    case KeyType::kBoolean: return "a boolean";
    case KeyType::kSwitch: return fmt::format("a boolean or '{}'", key.word);
    case KeyType::kInteger: return fmt::format("an integer from {} to {}", key.low, key.high);
    case KeyType::kProviders: return "a list of identity providers";
    default: return "a list of members";
  }
}

}  // namespace

Map Information::describe(const cypher::ProcedureContext& caller, const RunningTransaction& transaction,
                          const replication::WriteWait& wait) const {
  const TransactionOrigin& origin = transaction.origin();
  const RunningTransaction::Query query = transaction.query();
  const env::Duration now = clock_.monotonic();
  std::string status = "Running";
  Map resource;
  if (wait.blocked_by) {
    // Without a number it is the server's own work, such as building an index.
    const std::string blocker =
        *wait.blocked_by == 0 ? "" : TransactionRegistry::name(transaction.database(), *wait.blocked_by);
    status = fmt::format("Blocked by: [{}]", blocker);
    resource = {{"resourceType", shown_text("RESERVATION")},
                {"blockedBy", shown_text(blocker)},
                {"waitTimeMillis", Value::integer(wait.current / std::chrono::milliseconds(1))}};
  }
  if (transaction.terminated()) status = "Terminated with reason: Explicitly terminated by the user.";
  Map row = {
      {"database", shown_text(transaction.database())},
      {"transactionId", shown_text(transaction.name())},
      {"currentQueryId", shown_text(query.number == 0 ? "" : fmt::format("query-{}", query.number))},
      {"outerTransactionId", shown_text("")},
      {"connectionId", shown_text(origin.connection)},
      {"clientAddress", shown_text(origin.client_address)},
      {"username", shown_user(caller, transaction)},
      {"metaData", Value::map(transaction.metadata())},
      {"currentQuery", shown_text(query.text)},
      {"parameters", Value::map({})},
      {"planner", shown_text("idp")},
      {"runtime", shown_text("batched")},
      {"indexes", Value::list({})},
      {"startTime", instant(origin.wall)},
      {"protocol", shown_text("bolt")},
      {"requestUri", shown_text(origin.request_address)},
      {"status", shown_text(status)},
      {"statusDetails", shown_text("")},
      {"resourceInformation", Value::map(std::move(resource))},
      {"activeLockCount", Value::integer(0)},
      {"elapsedTime", length(now - origin.monotonic)},
      {"waitTime", length(wait.total)},
      {"estimatedUsedHeapMemory",
       Value::integer(static_cast<int64_t>(std::max(transaction.held_bytes(), query.bytes)))},
      {"initializationStackTrace", shown_text("")},
  };
  if (query.number == 0) return row;
  row.emplace_back("currentQueryStartTime", instant(query.wall));
  row.emplace_back("currentQueryStatus", shown_text(wait.blocked_by ? "waiting" : query.running ? "running" : "idle"));
  row.emplace_back("currentQueryActiveLockCount", Value::integer(0));
  row.emplace_back("currentQueryAllocatedBytes", Value::integer(static_cast<int64_t>(query.bytes)));
  row.emplace_back("currentQueryElapsedTime", length(now - query.monotonic));
  return row;
}

std::vector<Map> Information::transactions(const cypher::ProcedureContext& caller) {
  std::unordered_map<uint64_t, replication::WriteWait> waits;
  for (const replication::WriteWait& wait : replica_.write_waits()) waits[wait.transaction] = wait;
  std::vector<Map> rows;
  for (const auto& transaction : transactions_->all()) {
    if (may(caller, graph::PrivilegeAction::kShowTransaction, *transaction))
      rows.push_back(describe(caller, *transaction, waits[transaction->number()]));
  }
  return rows;
}

std::string Information::transaction_with_batches(uint64_t token) {
  for (const auto& transaction : transactions_->all())
    if (transaction->batch_token() == token) return transaction->name();
  return {};
}

Information::Usage Information::usage(graph::DatabaseNo database) {
  const uint64_t vectors = vector_indexes_.bytes_of(database);
  const Tenant* tenant = tenants_.find(database);
  return tenant == nullptr ? Usage{vectors, 0} : Usage{vectors + tenant->memory().used(), tenant->transactions()};
}

std::vector<Map> Information::terminate(const std::vector<std::string>& names, const cypher::ProcedureContext& caller) {
  std::vector<uint64_t> numbers;
  for (const std::string& name : names) {
    numbers.push_back(TransactionRegistry::number(name));
    if (numbers.back() == 0) {
      throw cypher::QueryError{ErrorCode::kMalformedCommand,
                               "Could not parse id (expected format: <databasename>-transaction-<id>)", std::nullopt};
    }
  }
  std::vector<Map> rows;
  for (size_t i = 0; i < names.size(); ++i) {
    const auto transaction = transactions_->find(numbers[i]);
    if (transaction == nullptr || !may(caller, graph::PrivilegeAction::kTerminateTransaction, *transaction)) {
      rows.push_back({{"transactionId", shown_text(names[i])},
                      {"username", Value()},
                      {"message", shown_text("Transaction not found.")}});
      continue;
    }
    const bool stopped = transaction->terminate();
    if (stopped) {
      env::trace_limited(env::TraceLevel::kInfo, "admin", "{} ended {} of {}", env::printable(caller.user),
                         transaction->name(), env::printable(transaction->origin().user));
    }
    rows.push_back({{"transactionId", shown_text(names[i])},
                    {"username", shown_user(caller, *transaction)},
                    {"message", shown_text(stopped ? "Transaction terminated."
                                                   : "Unable to terminate transaction: it was terminated before.")}});
  }
  return rows;
}

// No privilege is needed, since routing tables tell every user of the members too.
std::vector<Map> Information::servers(const cypher::ProcedureContext& caller) {
  graph::List databases;
  for (const graph::DatabaseRecord& database : graph::all_databases(*caller.view)) {
    if (caller.rights == nullptr || caller.rights->may_know_of(database.name))
      databases.push_back(shown_text(database.name));
  }
  databases.push_back(shown_text(graph::kSystemDatabase));
  const Value hosting = Value::list(std::move(databases)), none = Value::list({});
  const replication::ReplicaStatus status = replica_.status();
  std::vector<Map> rows;
  for (const replication::Member& member : status.members) {
    const Value id = shown_text(std::to_string(member.id));
    const bool available =
        status.absence(member.id) == nullptr && !std::ranges::binary_search(status.not_serving, member.id);
    const replication::MemberSpeed* known = status.speed(member.id);
    const bool has_zone = known != nullptr && !known->profile.zone.empty();
    rows.push_back({{"serverId", id},
                    {"name", id},
                    {"address", shown_text(advertised_address(member, status.advertised))},
                    {"state", shown_text("Enabled")},
                    {"health", shown_text(available ? "Available" : "Unavailable")},
                    {"hosting", available ? hosting : none},
                    {"requestedHosting", hosting},
                    {"tags", has_zone ? Value::list({shown_text(known->profile.zone)}) : none},
                    {"allowedDatabases", none},
                    {"deniedDatabases", none},
                    {"modeConstraint", shown_text(member.learner ? "SECONDARY" : "NONE")},
                    {"version", available ? shown_text(kNeo4jVersion) : Value()}});
  }
  return rows;
}

std::vector<Map> Information::settings(const cypher::ProcedureContext& caller) {
  std::vector<Map> rows;
  for (const ConfigKey& key : config_keys()) {
    if (caller.rights != nullptr && !caller.rights->allows(graph::PrivilegeAction::kShowSettings, key.name)) continue;
    const std::string value = value_text(key, config_);
    const bool given = std::find(config_.given.begin(), config_.given.end(), key.name) != config_.given.end();
    rows.push_back({{"name", shown_text(key.name)},
                    {"value", shown_text(value)},
                    {"isDynamic", Value::boolean(false)},
                    {"defaultValue", shown_text(key.fallback)},
                    {"description", shown_text(key.help)},
                    {"startupValue", shown_text(value)},
                    {"isExplicitlySet", Value::boolean(given)},
                    {"validValues", shown_text(valid_values(key))},
                    {"isDeprecated", Value::boolean(false)}});
  }
  std::sort(rows.begin(), rows.end(),
            [](const Map& a, const Map& b) { return a[0].second.as_string() < b[0].second.as_string(); });
  return rows;
}

Status Information::check_quarantine(const env::StatementIdentity& statement) const {
  if (quarantine_.empty()) return {};
  auto entry = quarantine_.find(statement.fingerprint, statement.user, statement.database);
  const std::string_view login = replication::login_of(statement.client, statement.user);
  if (!entry) entry = quarantine_.find(statement.fingerprint, login, statement.database);
  return entry ? quarantine_error(*entry, clock_.wall()) : Status();
}

}  // namespace graft::server
