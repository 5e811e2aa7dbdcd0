#include "sim/workloads/crossing.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include "env/trace.h"
#include "graph/access/access_records.h"
#include "graph/access/kept_graphs.h"
#include "libraries/libraries.h"
#include "sim/checkers/freed.h"
#include "sim/checkers/roots.h"
#include "sim/graph_helpers.h"

namespace graft::sim {
namespace {

using std::chrono::milliseconds;

constexpr int kCrossingClients = 8, kModelClient = 7, kAdministeringClients = 3;
constexpr int kAuditedOperations = 150;
constexpr Duration kAuditStep = milliseconds(20), kRestTime = milliseconds(1000), kCleaningTime = milliseconds(75'000);
constexpr Duration kRestoreInterval = milliseconds(1500), kLateCommitTime = milliseconds(3000);

std::string secret_of(std::string_view tenant) { return fmt::format("secret{}", tenant); }
std::string hidden_of(std::string_view tenant) { return fmt::format("hidden{}", tenant); }

// {0} is the tenant. The denials come before the viewer can read anything, and stay when a database goes.
constexpr const char* kTenantSetUp[] = {
    "CREATE ROLE {0}_viewers IF NOT EXISTS",
    "DENY READ {{hidden}} ON GRAPH * TO {0}_viewers",
    "DENY TRAVERSE ON GRAPH * NODES Extra TO {0}_viewers",
    "CREATE USER {0}_viewer IF NOT EXISTS SET PASSWORD 'simulated' CHANGE NOT REQUIRED",
    "GRANT ROLE {0}_viewers TO {0}_viewer",
};

// {0} is a tenant, and {1} is one of the tenant's databases.
constexpr const char* kRepair[] = {
    "CREATE DATABASE {1} IF NOT EXISTS",
    "START DATABASE {1}",
    "ALTER DATABASE {1} SET ACCESS READ WRITE",
    "ALTER DATABASE {1} REMOVE OPTION maxSize",
    "CREATE ROLE {0}_owners IF NOT EXISTS",
    "CREATE USER {0}_owner IF NOT EXISTS SET PASSWORD 'simulated' CHANGE NOT REQUIRED",
    "GRANT ROLE {0}_owners TO {0}_owner",
    "GRANT ALL ON DATABASE {1} TO {0}_owners",
    "GRANT ALL ON GRAPH {1} TO {0}_owners, {0}_viewers",
    "GRANT ACCESS ON DATABASE {1} TO {0}_viewers",
    "GRANT READ HISTORY ON DATABASE {1} TO {0}_viewers",
    "GRANT NAME MANAGEMENT ON DATABASE {1} TO {0}_viewers",
    "GRANT INDEX MANAGEMENT ON DATABASE {1} TO {0}_viewers",
    "GRANT CONSTRAINT MANAGEMENT ON DATABASE {1} TO {0}_viewers",
};

graph::Map planted(const std::string& secret, const std::string& hidden) {
  return {{"hidden", graph::Value::string(hidden)}, {"secret", graph::Value::string(secret)}};
}

std::vector<std::string> names_after(const graph::GraphView& view, std::string_view prefix) {
  std::vector<std::string> names;
  for (const auto& [key, value] : view.system_records(prefix)) names.push_back(key.substr(prefix.size()));
  return names;
}

// Returns statements that drop everything except the administrator and the default database's own content.
std::vector<std::string> dropping_statements(const graph::GraphView& view) {
  std::vector<std::string> statements;
  for (const graph::DatabaseRecord& database : graph::all_databases(view)) {
    if (database.number != 0) statements.push_back(fmt::format("DROP DATABASE `{}` CASCADE ALIASES", database.name));
  }
  for (const graph::KeptGraph& dropped : graph::all_kept(view, graph::KeptGraph::Kind::kDropped))
    statements.push_back(fmt::format("PURGE DATABASE `{}` ID {}", dropped.name, dropped.number));
  for (const graph::KeptGraph& snapshot : graph::snapshots_of(view, 0))
    statements.push_back(fmt::format("CALL db.snapshot.drop('{}')", snapshot.name));
  for (const std::string& user : names_after(view, graph::user_key(""))) {
    if (user != kUser) statements.push_back(fmt::format("DROP USER `{}`", user));
  }
  for (const std::string& role : names_after(view, graph::role_key(""))) {
    if (role.find('_') != std::string::npos) statements.push_back(fmt::format("DROP ROLE `{}`", role));
  }
  return statements;
}

}  // namespace

CrossingWorkload::CrossingWorkload(SimCluster& cluster, uint64_t seed)
    : Workload(cluster, seed, kCrossingClients),
      restores_(cluster, seed),
      registry_(cypher::make_procedure_registry()) {}

std::vector<std::string> CrossingWorkload::set_up() const {
  std::vector<std::string> statements;
  for (const std::string_view tenant : kCrossingTenants) {
    for (const char* text : kTenantSetUp) statements.push_back(fmt::format(fmt::runtime(text), tenant));
    for (const char* text : kRepair)
      statements.push_back(fmt::format(fmt::runtime(text), tenant, fmt::format("{}_a", tenant)));
  }
  return statements;
}

// ---- clients

std::string CrossingWorkload::Operation::describe() const {
  std::string text = fmt::format("operation {} of {} in '{}'{}:", number,
                                 transaction.impersonated.empty() ? transaction.user : transaction.impersonated,
                                 transaction.database, transaction.is_explicit ? ", explicit" : "");
  for (const Query& query : transaction.queries) text += fmt::format(" {};", query.text);
  return text;
}

void CrossingWorkload::add_statement(Operation* operation, std::string_view tenant, bool administers) {
  Transaction& transaction = operation->transaction;
  const uint64_t kind = random().below(100);
  std::string text;
  if (kind < 35) {
    const CrossingStatements::Call call = statements_.any_call(tenant);
    text = call.text;
    if (call.writes) operation->procedures.push_back(call.procedure);
    const cypher::ProcedureInfo* known = registry_->find(call.procedure);
    transaction.in_batches |= known != nullptr && (known->runs_batches || known->bulk_change != nullptr);
  } else if (kind < 38) {
    text = statements_.expand("#batches", tenant);
    transaction.in_batches = true;
  } else {
    const uint64_t commands = administers ? 63 : 40;
    text = statements_.expand(kind < commands ? "#command"
                              : kind % 5 == 0 ? "#schema"
                              : kind % 5 < 3  ? "#write"
                                              : "#read",
                              tenant);
  }
  transaction.queries.push_back({std::move(text)});
}

CrossingWorkload::Operation CrossingWorkload::any_operation(bool administers) {
  Operation operation{.number = ++operations_};
  Transaction& transaction = operation.transaction;
  transaction.may_be_malformed = true;
  const size_t own = random().below(2);
  const std::string_view tenant = kCrossingTenants[own], other = kCrossingTenants[1 - own];

  if (administers && repairs_.empty() && random().chance(0.1)) {
    const std::string database = statements_.expand(random().chance(0.6)   ? "#t_a"
                                                    : random().chance(0.5) ? "#db"
                                                                           : "#shared",
                                                    tenant);
    Transaction& repair = repairs_.emplace_back(Transaction{.is_explicit = true, .database = "system"});
    for (const char* text : kRepair) repair.queries.push_back({fmt::format(fmt::runtime(text), tenant, database)});
    for (const char* pattern : {"#fill", "#furnish", "#furnish"}) {
      repairs_.push_back(
          {.queries = {{statements_.expand(pattern, tenant), planted(secret_of(tenant), hidden_of(tenant))}},
           .database = database,
           .may_be_malformed = true});
    }
  }
  if (administers && !repairs_.empty()) {
    transaction = std::move(repairs_.front());
    repairs_.pop_front();
    return operation;
  }

  std::string secret = secret_of(tenant), hidden = hidden_of(tenant);
  if (!administers) {
    const std::string who = random().chance(0.45) ? "#t_viewer" : random().chance(0.85) ? "#t_owner" : "#user";
    (random().chance(0.1) ? transaction.impersonated : transaction.user) = statements_.expand(who, tenant);
    operation.unseen = {secret_of(other), hidden_of(other)};
    if (who == "#t_viewer") operation.unseen.push_back(std::exchange(hidden, "plain"));
  }
  // A transaction that may run in the other tenant's database must not write this tenant's secrets there.
  const bool trespasses = !administers && random().chance(0.15), at_home = !administers && random().chance(0.05);
  if (trespasses || at_home) secret = hidden = "plain";
  const std::string_view named = trespasses ? other : tenant;
  const char* places[] = {"system", "#graph@#snapshot", "#graph@#id"};
  if (!at_home)
    transaction.database = statements_.expand(random().chance(0.08) ? places[random().below(3)] : "#graph", named);

  transaction.is_explicit = random().chance(0.35);
  for (uint64_t n = transaction.is_explicit ? random().between(1, 3) : 1; n > 0; n--)
    add_statement(&operation, named, administers);
  if (transaction.is_explicit) {
    transaction.in_batches = false;
    if (random().chance(0.5)) {
      const std::string mark =
          fmt::format(fmt::runtime(administers && random().chance(0.3) ? "CREATE ROLE mark_{}"
                                                                       : "CREATE (:Mark {{operation: {}}})"),
                      operation.number);
      transaction.queries.insert(transaction.queries.begin() + static_cast<ptrdiff_t>(random().below(2)), {mark});
    }
  }
  for (Query& query : transaction.queries) {
    absl::StrReplaceAll({{"#secret", secret}}, &query.text);
    query.parameters = planted(secret, hidden);
  }
  transaction.read_only = random().chance(0.06);
  if (random().chance(0.2)) transaction.metadata.emplace_back("about", graph::Value::string(secret));
  if (random().chance(0.1)) {
    const int64_t key = random().chance(0.2) ? 0 : operation.number;
    transaction.metadata.emplace_back("graft.idempotencyKey", graph::Value::string(std::to_string(key)));
  }
  return operation;
}

void CrossingWorkload::operate(int client) {
  if (client == kModelClient) {
    return execute(client, "steps of triggers and jobs", model_.next_transaction(),
                   [this](const Completion& completion) { model_.note_outcome(completion.outcome); });
  }
  if (!statements_.has_procedures()) {
    return read(client, "lists of procedures", {.queries = {{CrossingStatements::kListProcedures}}, .read_only = true},
                [this](const Completion& completion) {
                  if (completion.outcome == Outcome::kCommitted) statements_.set_procedures(completion.results[0]);
                });
  }
  const Operation operation = any_operation(client < kAdministeringClients);
  env::trace(env::TraceLevel::kDebug, "workload", "sent {}", operation.describe());
  write(client, "operations", operation.transaction,
        [this, operation](const Completion& completion) { note_answer(operation, completion); });
}

void CrossingWorkload::note_answer(const Operation& operation, const Completion& completion) {
  env::trace(env::TraceLevel::kDebug, "workload", "operation {}: outcome {} on {} at log index {} {} {}",
             operation.number, static_cast<int>(completion.outcome), completion.server, completion.index,
             completion.status, completion.message);
  for (const std::string& text : operation.unseen) {
    if (completion.received.find(text) != std::string::npos)
      report().violation(fmt::format("'{}' is in the answer to {} {}", text, operation.describe(), completion.message));
  }
  if (completion.status == neo4j_status(ErrorCode::kInternal))
    report().violation(fmt::format("an internal error in {} {}", operation.describe(), completion.message));
  if (completion.outcome == Outcome::kFailed) failed_.insert(operation.number);
  if (completion.outcome != Outcome::kCommitted) return;
  acknowledged_ = std::max(acknowledged_, completion.index);
  for (const std::string& procedure : operation.procedures) report().count("committed: " + procedure);
}

// ---- versions

void CrossingWorkload::look_for_marks(const graph::GraphView& view, const std::string& where) {
  std::vector<int64_t> marks;
  for (const std::string& number : names_after(view, graph::role_key("mark_"))) marks.push_back(std::stoll(number));
  for (const graph::DatabaseNo root : whole_roots(view)) {
    const graph::GraphView own(view.version().in(root));
    for (const graph::NodeId mark : nodes_of(own, "Mark")) marks.push_back(integer_property(own, mark, "operation"));
  }
  for (const int64_t mark : marks) {
    if (failed_.contains(mark))
      report().violation(fmt::format("{}: the failed operation {} has left its mark", where, mark));
  }
}

void CrossingWorkload::inspect(const graph::GraphView& view, const std::string& where) {
  if (random().chance(0.2)) look_for_marks(view, where);
  if (const auto violation = StoredModel::check(view)) report().violation(fmt::format("{}: {}", where, *violation));
  if (operations_ == 0 || cluster().scheduler().now() < next_restore_) return;
  next_restore_ = cluster().scheduler().now() + kRestoreInterval;
  cluster().scheduler().after(Duration(0), [this] {
    const std::vector<int> up = cluster().up();
    if (!up.empty()) restores_.check(cluster().machine(up[random().below(up.size())]));
  });
}

// ---- the audit

void CrossingWorkload::later(std::function<void()> step) { cluster().scheduler().after(kAuditStep, std::move(step)); }

void CrossingWorkload::start_audit() {
  open_audit_step();
  for (const std::string& host : member_hosts()) {
    last_steps_.push_back({.queries = {{"CALL gds.graph.list() YIELD graphName AS name CALL gds.graph.drop(name) "
                                        "YIELD graphName RETURN graphName"}},
                           .read_only = true,
                           .host = host});
  }
  for (const char* text :
       {"CALL apoc.trigger.removeAll()", "CALL apoc.custom.dropAll('default')",
        "CALL apoc.periodic.list() YIELD name AS job CALL apoc.periodic.cancel(job) YIELD name RETURN name",
        "CALL db.dropDB()", "CALL db.history.purge()"})
    last_steps_.push_back({.queries = {{text}}});
  settle_model(Duration(0));
}

void CrossingWorkload::settle_model(Duration waited) {
  const auto go_on = [this] { try_next(statements_.has_procedures() ? kAuditedOperations : 0, Duration(0)); };
  if (!model_.is_set_up()) return go_on();
  driver(kModelClient).execute(StoredModel::settling_transaction(), [=, this](const Completion& completion) {
    const int64_t owed = completion.outcome == Outcome::kCommitted ? integer_at(completion.results.back(), 0, 0) : -1;
    if (owed == 0) {
      acknowledged_ = std::max(acknowledged_, completion.index);
      return go_on();
    }
    if (waited > kCleaningTime)
      return report().violation(fmt::format("the trigger and the jobs still owe {} logs {}", owed, completion.message));
    cluster().scheduler().after(kRestTime, [=, this] { settle_model(waited + kRestTime); });
  });
}

void CrossingWorkload::try_next(int left, Duration waited) {
  if (left == 0) return drop_next();
  const std::optional<graph::GraphView> view = leaders_view(acknowledged_);
  std::optional<StateSummary> before;
  if (view) before.emplace(*view);
  if (!view || view->pin_cancelled() || (!before->is_at_rest() && waited < kRestTime))
    return later([=, this] { try_next(left, waited + kAuditStep); });
  const Operation operation = any_operation(random().chance(0.6));
  env::trace(env::TraceLevel::kDebug, "workload", "sent {}", operation.describe());
  const int client = static_cast<int>(random().below(2));
  driver(client).execute(operation.transaction, [=, this, before = *before](const Completion& completion) {
    note_answer(operation, completion);
    // A fault that was armed earlier may have taken the answer. The write can still commit, and the next failure must
    // not get the blame.
    const bool may_commit_late =
        completion.outcome == Outcome::kUnknown &&
        (completion.status.empty() || completion.status == neo4j_status(ErrorCode::kUnknownOutcome));
    cluster().scheduler().after(may_commit_late ? kLateCommitTime : kAuditStep, [=, this] {
      if (completion.outcome != Outcome::kFailed || !before.is_at_rest()) return try_next(left - 1, Duration(0));
      await_unchanged(before, fmt::format("{} {}", operation.describe(), completion.message), left, Duration(0));
    });
  });
}

// Polls, because the server may clean up after a failed command, such as a copy, only after it has answered.
void CrossingWorkload::await_unchanged(const StateSummary& before, const std::string& failure, int left,
                                       Duration waited) {
  const std::optional<graph::GraphView> view = leaders_view(acknowledged_);
  const std::optional<std::string> change = view ? before.change_in(StateSummary(*view)) : std::nullopt;
  const bool seen = view && !view->pin_cancelled();
  if (seen && !change) {
    report().count(kFailuresCompared);
    return try_next(left - 1, Duration(0));
  }
  if (seen && waited > kRestTime) return report().violation(fmt::format("{} after the failed {}", *change, failure));
  later([=, this] { await_unchanged(before, failure, left, waited + kAuditStep); });
}

void CrossingWorkload::drop_next() {
  const std::optional<graph::GraphView> view = leaders_view(acknowledged_);
  const std::vector<std::string> statements = view ? dropping_statements(*view) : std::vector<std::string>();
  if (!view || view->pin_cancelled()) return later([this] { drop_next(); });
  // A removal that was ordered among the faults may take effect only during the audit.
  std::erase_if(last_steps_, [hosts = member_hosts()](const Transaction& step) {
    return !step.host.empty() && std::ranges::count(hosts, step.host) == 0;
  });
  const bool is_last_step = statements.empty();
  if (is_last_step && last_steps_.empty()) return await_freed(Duration(0));
  Transaction next;
  if (is_last_step) next = last_steps_.front();
  else next.queries = {{statements[random().below(statements.size())]}};
  driver(0).execute(next, [=, this](const Completion& completion) {
    if (completion.outcome != Outcome::kCommitted) return later([this] { drop_next(); });
    acknowledged_ = std::max(acknowledged_, completion.index);
    if (is_last_step) last_steps_.pop_front();
    drop_next();
  });
}

void CrossingWorkload::await_freed(Duration waited) {
  const std::vector<std::string> hosts = member_hosts();
  for (const int i : cluster().up()) {
    const Machine& machine = cluster().machine(i);
    if (!machine.member || std::ranges::count(hosts, machine.host) == 0) continue;
    const std::optional<std::string> leftover = leftover_of(machine);
    if (!leftover) continue;
    if (waited < kCleaningTime) return later([=, this] { await_freed(waited + kAuditStep); });
    report().violation(fmt::format("after everything has been dropped, {} still has {}", machine.host, *leftover));
  }
  close_audit_step();
}

void CrossingWorkload::check_end(const graph::GraphView&) { restores_.check(cluster().machine(cluster().leader())); }

}  // namespace graft::sim
