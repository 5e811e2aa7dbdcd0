#include "server/statement/statement_runner.h"

#include <algorithm>

#include <absl/cleanup/cleanup.h>

#include "replication/commit/write_limits.h"
#include "server/statement/admission.h"
#include "server/statement/containment.h"
#include "server/statement/orphan_watch.h"
#include "server/statement/statement_meter.h"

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

}  // namespace

std::shared_ptr<cypher::Execution> StatementRunner::start(const StatementSetting& setting, Prepared prepared,
                                                          const graph::GraphView& view,
                                                          graph::GraphTransaction* transaction,
                                                          cypher::ExecutionOptions options, Canceller& canceller) {
  std::shared_ptr<cypher::Execution> execution =
      setting.engine().start(std::move(prepared), view, transaction, std::move(options));
  canceller.attach(execution);
  return execution;
}

Result<StatementRunner::Outcome> StatementRunner::contained(absl::FunctionRef<Result<Outcome>()> work) const {
  return with_memory_errors([&] { return run_contained(setting_, statement_.text, *prepared_, work); });
}

Result<StatementRunner::Outcome> StatementRunner::plan(graph::GraphTransaction& transaction, LaneBudget budget) {
  if (auto cancelled = statement_.canceller->error()) return std::move(*cancelled);
  transaction.act_for(setting_.limits());
  // Names and indexes may have been added since the statement was planned.
  if (const uint64_t now = transaction.view().catalog().version(); prepared_ == nullptr || now != catalog_version_) {
    Result<Prepared> prepared = prepare(setting_, statement_, transaction.view(), RunOn::kWorker, budget.time);
    if (!prepared.ok()) return over_budget_or(std::move(prepared).error(), budget.time);
    prepared_ = std::move(prepared).value();
    catalog_version_ = now;
  }
  const bool is_long = prepared_->expects_large_write() || prepared_->running_time().writes_too_long();
  return budget.applies() && !budget.insists && is_long ? Outcome::kOverBudget : Outcome::kDone;
}

Result<StatementRunner::Outcome> StatementRunner::write(graph::GraphTransaction& transaction, LaneBudget budget,
                                                        RowSink sink) {
  profile_.reset();
  GRAFT_TRY_ASSIGN(const Outcome planned, plan(transaction, budget));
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
  const StatementServices& services = *setting.services;
  const env::Duration begun = services.clock.monotonic();
  StatementMeter meter(services);
  statement.run = meter.begin();
  StatementRunner runner(setting, statement, nullptr, 0);
  WholeRun run;
  uint64_t rows = 0;
  const auto count_rows = [&](cypher::Execution&, const cypher::RowBatch& batch, bool) -> Result<Outcome> {
    if (rows == 0 && !batch.values.empty()) run.first_value = batch.values.front();
    rows += batch.rows();
    return Outcome::kDone;
  };
  run.outcome = with_memory_errors([&]() -> Result<Outcome> {
    GRAFT_TRY(admit_to_tenant(setting, &statement));
    GRAFT_TRY_ASSIGN(const Outcome planned, runner.plan(transaction, budget));
    if (planned != Outcome::kDone) return planned;
    GRAFT_TRY(admit(setting, statement, *runner.prepared_, AccessMode::kWrite));
    if (statement.run != nullptr) statement.run->admitted(runner.prepared_, setting.database->number());
    return runner.contained([&] { return runner.write(transaction, budget, count_rows); });
  });
  if (run.outcome.ok() && *run.outcome == Outcome::kOverBudget) return run;  // the run on a worker is the one to report

  const Status status = run.outcome.ok() ? Status() : Status(run.outcome.error());
  if (!status.ok()) run.cause = runner.failure_cause_.value_or(status.error().code);
  meter.ended(status, rows, origin, begun);
  if (services.audit == nullptr) return run;
  if (const std::optional<AuditEvent> event = audited_as(services.audit, runner.prepared_.get()))
    services.audit->write(audit_entry(*event, setting, statement, status));
  return run;
}

}  // namespace graft::server
