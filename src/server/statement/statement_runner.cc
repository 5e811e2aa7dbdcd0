#include "server/statement/statement_runner.h"

#include <algorithm>

#include <absl/cleanup/cleanup.h>

#include "replication/commit/interruptible_checks.h"
#include "replication/commit/write_limits.h"
#include "server/statement/admission.h"
#include "server/statement/orphan_watch.h"
#include "server/statement/requester.h"

namespace graft::server {
namespace {

constexpr size_t kRowsPerStep = 1024;
constexpr size_t kFirstRows = 128, kFirstBytes = size_t{64} << 10;
constexpr size_t kBytesOnControl = size_t{16} << 20;
constexpr uint64_t kBytesForBackup = uint64_t{1} << 30;
constexpr env::Duration kTimeOnIo = std::chrono::microseconds(500);
constexpr env::Duration kTooLong = std::chrono::seconds(1);

// Whether a run on this role has the outcome that a run on a worker would have.
bool is_final(RunOn role, const Status& status, const StatementResult& result) {
  if (role == RunOn::kWorker) return true;
  if (status.ok()) return result.done();
  return role == RunOn::kIo ? status.error().code == ErrorCode::kInternal : status.error().code != ErrorCode::kTimeout;
}

// Leaves out the time that a replay of the transaction's new changes would take too.
class ClockWithoutWrites final : public env::Clock {
 public:
  ClockWithoutWrites(const env::Clock& clock, const graph::GraphTransaction& transaction)
      : clock_(clock), transaction_(transaction), before_(transaction.replay_cost()) {}
  env::Duration monotonic() const override {
    const graph::ReplayCost added = std::max(transaction_.replay_cost(), before_) - before_;
    const env::Duration credit = std::min(added, replication::kLaneCost) / replication::kCostPerLaneTime;
    return last_ = std::max(last_, clock_.monotonic() - credit);
  }
  env::Duration wall() const override { return clock_.wall(); }

 private:
  const env::Clock& clock_;
  const graph::GraphTransaction& transaction_;
  const graph::ReplayCost before_;
  mutable env::Duration last_{0};
};

// The outcome of a run that has failed. budget: its time limit on the lane; 0: none.
// A run that lacks memory gets another chance as well, because only a worker can spill its changes to disk.
Result<replication::ClientWrite::Outcome> over_budget_or(Error error, env::Duration budget) {
  if (budget != env::Duration(0) && (error.code == ErrorCode::kTimeout || error.code == ErrorCode::kQueryMemory))
    return replication::ClientWrite::Outcome::kOverBudget;
  return error;
}

AuditEntry entry_of_statement(AuditEvent event, const StatementRunner& runner, const Status& outcome) {
  const StatementSetting& setting = runner.setting();
  AuditEntry entry = audit_entry(event, setting.user, setting.client, runner.statement().text, outcome);
  if (setting.database->record.name != graph::kDefaultDatabase) entry.database = setting.database->record.name;
  entry.impersonator = setting.impersonator;
  return entry;
}

}  // namespace

void StatementRunner::begin(StatementMeter& meter) {
  statement_.run = meter.begin();
  const std::shared_ptr<RunningTransaction> entry = statement_.entry.lock();
  if (entry == nullptr) return;
  statement_.transaction_number = entry->number();
  entry->query_begins(statement_.text, setting_.services->clock.wall(), meter.begun(), statement_.canceller);
}

Result<bool> StatementRunner::plan(const graph::GraphView& view, RunOn role, env::Duration time) {
  const uint64_t version = view.catalog().version();
  if (prepared_ != nullptr && catalog_version_ == version && planned_in_ == view.database()) return true;
  GRAFT_TRY_ASSIGN(Prepared prepared, prepare(setting_, statement_, view, role, time));
  if (prepared == nullptr) return false;
  prepared_ = std::move(prepared);
  catalog_version_ = version;
  planned_in_ = view.database();
  return true;
}

Status StatementRunner::admit(AccessMode mode) {
  GRAFT_TRY(server::admit(setting_, statement_, *prepared_, mode));
  return admit_to_tenant(setting_, &statement_);
}

void StatementRunner::report_admission() const {
  if (statement_.run != nullptr) statement_.run->admitted(prepared_, setting_.database->number());
}

bool StatementRunner::is_audited_change() const {
  const std::optional<AuditEvent> event = audited_as(setting_.services->audit, prepared_.get());
  return event && is_change(*event);
}

void StatementRunner::audit_with_commit(TransactionEntries& entries) const {
  GRAFT_CHECK(is_audited_change());
  if (const std::optional<AuditEvent> event = audited_as(setting_.services->audit, prepared_.get()))
    entries.add(entry_of_statement(*event, *this, {}));
}

void StatementRunner::audit(const Status& outcome, const std::function<void()>& recorded) const {
  AuditLog* log = setting_.services->audit;
  const std::optional<AuditEvent> event = audited_as(log, prepared_.get());
  // Statements meant for the leader are audited there.
  if (event && (outcome.ok() || outcome.error().code != ErrorCode::kNotLeader)) {
    const AuditEntry entry = entry_of_statement(*event, *this, outcome);
    if (is_change(*event)) trace_change(entry);
    if (log != nullptr) return log->write(entry, recorded);
  }
  if (recorded != nullptr) recorded();
}

// ---- execution

std::shared_ptr<cypher::Execution> StatementRunner::start(const graph::GraphView& view,
                                                          graph::GraphTransaction* transaction,
                                                          cypher::ExecutionOptions options) {
  if (statement_.sources != nullptr) statement_.sources->rewind();
  std::shared_ptr<cypher::Execution> execution =
      setting_.services->engine.start(prepared_, view, transaction, std::move(options));
  statement_.canceller->attach(execution);
  return execution;
}

// A backup reads whole pages and log entries, and has to work however little memory queries may use.
bool StatementRunner::serves_backup() const {
  return prepared_->is_server_call() && prepared_->effects().has(cypher::Effect::kTransfersPages);
}

std::shared_ptr<StatementResult> StatementRunner::open(PastVersions::View view, graph::GraphTransaction* transaction,
                                                       RunOn role, std::unique_ptr<cypher::BatchTransactions> batches) {
  const env::Duration time = role == RunOn::kIo        ? kTimeOnIo
                             : role == RunOn::kControl ? kTimeOnControl
                                                       : env::Duration(0);
  cypher::ExecutionOptions options = execution_options(setting_, statement_, *view, transaction, time);
  options.brief = role == RunOn::kIo;
  options.batches = batches.get();
  const bool is_charged = transaction != nullptr || !serves_backup();
  if (!is_charged) {
    options.memory_budget_bytes = std::max(options.memory_budget_bytes, kBytesForBackup);
    options.memory_pool = nullptr;
  }
  StatementResult::Run run{.view = std::move(view), .batches = std::move(batches)};
  run.execution = start(*run.view, transaction, std::move(options));
  return std::make_shared<StatementResult>(setting_, prepared_, statement_, std::move(run),
                                           is_charged ? RecordBuffer(setting_.new_share()) : RecordBuffer());
}

bool StatementRunner::may_run_on_io(bool writes, env::Duration now) const {
  using enum cypher::Effect;
  return prepared_->running_time().is_short() && setting_.services->io_backoff->may_run(now) &&
         (!writes || (statement_.memory == nullptr && prepared_->effects().only({kReadsGraph, kWritesGraph})));
}

Result<std::shared_ptr<StatementResult>> StatementRunner::run(PastVersions::View view,
                                                              graph::GraphTransaction* transaction, RunOn role) {
  const StatementServices& services = *setting_.services;
  const bool on_io = role == RunOn::kIo, writes = transaction != nullptr;
  const env::Duration begun = services.clock.monotonic();
  if (on_io && !may_run_on_io(writes, begun)) return std::shared_ptr<StatementResult>();
  const IoStatement::Running running(on_io ? services.io_statement : nullptr, statement_.canceller);
  std::shared_ptr<StatementResult> result;
  Status status;
  const auto attempt = [&] {
    result = open(std::move(view), transaction, role);
    // A server call starts the statement again, so no row may leave before the last call.
    status = role == RunOn::kControl                           ? result->produce(SIZE_MAX, kBytesOnControl)
             : !writes && serves_backup()                      ? result->produce(SIZE_MAX, SIZE_MAX)
             : !on_io && (writes || prepared_->calls_server()) ? result->produce_all()
                                                               : result->produce(kFirstRows, kFirstBytes);
    const env::Duration ended = services.clock.monotonic();
    prepared_->running_time().note(status.ok() && result->done() ? ended - begun : kTooLong);
    if (on_io) services.io_backoff->ran(begun, ended);
    if (is_final(role, status, *result))
      return statement_.server_calls == nullptr || !statement_.server_calls->pending();
    result = nullptr;
    status = {};
    return false;
  };
  const graph::WriteCounters before = writes ? transaction->counters() : graph::WriteCounters();
  if (writes && on_io) transaction->limit_cost(replication::kSmallWriteCost);
  writes ? transaction->try_or_roll_back(attempt) : attempt();
  if (writes) transaction->limit_cost(std::nullopt);
  GRAFT_TRY(std::move(status));
  if (!writes || result == nullptr) return result;
  result->set_counters(transaction->counters() - before);
  warn_of_orphans(setting_, statement_, *prepared_, transaction->view());
  GRAFT_TRY(transaction->memory_status());
  return result;
}

Result<StatementRunner::Outcome> StatementRunner::plan_write(graph::GraphTransaction& transaction, LaneBudget budget) {
  if (auto cancelled = statement_.canceller->error()) return std::move(*cancelled);
  transaction.act_for(setting_.limits());
  // Names and indexes may have been added since the statement was planned.
  if (Result<bool> planned = plan(transaction.view(), RunOn::kWorker, budget.time); !planned.ok())
    return over_budget_or(std::move(planned).error(), budget.time);
  const bool is_long = prepared_->expects_large_write() || prepared_->running_time().writes_too_long();
  return budget.applies() && !budget.insists && is_long ? Outcome::kOverBudget : Outcome::kDone;
}

Result<StatementRunner::Outcome> StatementRunner::write(graph::GraphTransaction& transaction, LaneBudget budget,
                                                        RowSink sink) {
  profile_.reset();
  GRAFT_TRY_ASSIGN(const Outcome planned, plan_write(transaction, budget));
  if (planned != Outcome::kDone) return planned;
  const graph::ReplayCost cost_before = transaction.replay_cost();
  const ClockWithoutWrites credited(setting_.services->clock, transaction);
  const bool gets_credit =
      statement_.memory != nullptr && statement_.sources == nullptr && prepared_->mode() != cypher::QueryMode::kProfile;
  const env::Clock& clock = gets_credit ? static_cast<const env::Clock&>(credited) : setting_.services->clock;
  const env::Duration begun = clock.monotonic();
  GRAFT_TRY_ASSIGN(const Outcome outcome,
                   execute(transaction, budget, budget.applies() && gets_credit ? &clock : nullptr, sink));
  prepared_->running_time().note_write(outcome == Outcome::kOverBudget ||
                                       clock.monotonic() - begun > replication::kLaneTime ||
                                       transaction.replay_cost() > cost_before + replication::kLaneCost);
  if (outcome == Outcome::kDone) warn_of_orphans(setting_, statement_, *prepared_, transaction.view());
  return outcome;
}

// `clock` measures the budget; null stands for the statement's own clock.
Result<StatementRunner::Outcome> StatementRunner::execute(graph::GraphTransaction& transaction, LaneBudget budget,
                                                          const env::Clock* clock, RowSink sink) {
  cypher::ExecutionOptions options =
      execution_options(setting_, statement_, transaction.view(), &transaction, budget.time);
  if (clock != nullptr) options.clock = clock;
  options.brief = budget.applies();
  const std::shared_ptr<cypher::Execution> execution = start(transaction.view(), &transaction, std::move(options));
  if (budget.applies()) transaction.limit_cost(replication::kLaneCost);
  const absl::Cleanup over = [&] {
    transaction.limit_cost(std::nullopt);
    statement_.canceller->detach();
  };
  Result<bool> ended = false;
  while (ended.ok() && !*ended) ended = pass_rows(*execution, *prepared_, kRowsPerStep, sink, &profile_);
  replication::Requester requester;
  if (!budget.applies() && transaction.awaits_costly_checks()) requester = requester_of(setting_, statement_);
  const auto check = [&] { return transaction.check_before_triggers(); };
  Status status =
      ended.ok() ? replication::check_interruptibly(transaction, requester.interruption, check) : Status(ended.error());
  if (status.ok()) return Outcome::kDone;
  failure_cause_ = execution->failure_cause();
  return over_budget_or(std::move(status).error(), budget.time);
}

StatementRunner::WholeRun StatementRunner::run_whole(const StatementSetting& setting, Statement statement,
                                                     const RunningTransaction& origin,
                                                     graph::GraphTransaction& transaction, LaneBudget budget) {
  StatementMeter meter(*setting.services);
  StatementRunner runner(setting, statement);
  runner.begin(meter);
  WholeRun run;
  uint64_t rows = 0;
  const auto count_rows = [&](cypher::Execution&, const cypher::RowBatch& batch, bool) {
    if (rows == 0 && !batch.values.empty()) run.first_value = batch.values.front();
    rows += batch.rows();
    return Status();
  };
  run.outcome = with_memory_errors([&]() -> Result<Outcome> {
    GRAFT_TRY(admit_to_tenant(setting, &statement));  // no session ends a planning that exceeds the time limit
    GRAFT_TRY_ASSIGN(const Outcome planned, runner.plan_write(transaction, budget));
    if (planned != Outcome::kDone) return planned;
    GRAFT_TRY(runner.admit(AccessMode::kWrite));
    runner.report_admission();
    return runner.contained([&] { return runner.write(transaction, budget, count_rows); });
  });
  if (run.outcome.ok() && *run.outcome == Outcome::kOverBudget) return run;  // the run on a worker is the one to report

  const Status status = run.outcome.ok() ? Status() : Status(run.outcome.error());
  if (!status.ok()) run.cause = runner.failure_cause_.value_or(status.error().code);
  meter.ended(status, rows, origin);
  runner.audit(status);
  return run;
}

}  // namespace graft::server
