#include "server/statement/statement_runner.h"

#include <algorithm>

#include <absl/cleanup/cleanup.h>

#include "replication/commit/write_limits.h"
#include "server/statement/admission.h"
#include "server/statement/orphan_watch.h"

namespace graft::server {
namespace {

constexpr size_t kRowsPerStep = 1024;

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

std::shared_ptr<cypher::Execution> StatementRunner::start(const StatementSetting& setting, Prepared prepared,
                                                          const graph::GraphView& view,
                                                          graph::GraphTransaction* transaction,
                                                          cypher::ExecutionOptions options, Canceller& canceller) {
  std::shared_ptr<cypher::Execution> execution =
      setting.engine().start(std::move(prepared), view, transaction, std::move(options));
  canceller.attach(execution);
  return execution;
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
  if (statement_.sources != nullptr) statement_.sources->rewind();
  cypher::ExecutionOptions options =
      execution_options(setting_, statement_, transaction.view(), &transaction, budget.time);
  if (clock != nullptr) options.clock = clock;
  options.brief = budget.applies();
  const std::shared_ptr<cypher::Execution> execution =
      start(setting_, prepared_, transaction.view(), &transaction, std::move(options), *statement_.canceller);
  if (budget.applies()) transaction.limit_cost(replication::kLaneCost);
  const absl::Cleanup over = [&] {
    transaction.limit_cost(std::nullopt);
    statement_.canceller->detach();
  };
  Result<Outcome> outcome = drain(*execution, transaction, sink);
  if (outcome.ok()) return outcome;
  failure_cause_ = execution->failure_cause();
  return over_budget_or(std::move(outcome).error(), budget.time);
}

Result<StatementRunner::Outcome> StatementRunner::drain(cypher::Execution& execution,
                                                        graph::GraphTransaction& transaction, RowSink sink) {
  for (bool done = false; !done;) {
    GRAFT_TRY_ASSIGN(cypher::RowBatch batch, execution.next(kRowsPerStep, &done));
    GRAFT_TRY_ASSIGN(const Outcome taken, sink(execution, batch, done));
    if (taken != Outcome::kDone) return taken;
    if (done) break;
    // The batch counts as the statement's memory until it is freed within the statement.
    GRAFT_TRY(execution.run_within([&] {
      batch = {};
      return Status();
    }));
  }
  if (prepared_->mode() == cypher::QueryMode::kProfile) profile_ = execution.profile();
  GRAFT_TRY(transaction.check_before_triggers());
  return Outcome::kDone;
}

StatementRunner::WholeRun StatementRunner::run_whole(const StatementSetting& setting, Statement statement,
                                                     const RunningTransaction& origin,
                                                     graph::GraphTransaction& transaction, LaneBudget budget) {
  StatementMeter meter(*setting.services);
  StatementRunner runner(setting, statement);
  runner.begin(meter);
  WholeRun run;
  uint64_t rows = 0;
  const auto count_rows = [&](cypher::Execution&, const cypher::RowBatch& batch, bool) -> Result<Outcome> {
    if (rows == 0 && !batch.values.empty()) run.first_value = batch.values.front();
    rows += batch.rows();
    return Outcome::kDone;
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
