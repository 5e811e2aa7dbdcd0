#include "server/transaction/lane_statement.h"

#include <algorithm>

#include <absl/cleanup/cleanup.h>

#include "replication/commit/write_limits.h"
#include "server/statement/containment.h"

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

LaneStatement::LaneStatement(std::shared_ptr<const StatementSetting> setting,
                             std::shared_ptr<const Statement> statement, Prepared prepared, uint64_t catalog_version,
                             std::string idempotency_key)
    : setting_(std::move(setting)),
      statement_(std::move(statement)),
      prepared_(std::move(prepared)),
      catalog_version_(catalog_version),
      idempotency_key_(std::move(idempotency_key)),
      rows_(setting_->new_share()) {}

Result<replication::ClientWrite::Outcome> LaneStatement::run(graph::GraphTransaction& transaction, Budget budget) {
  const auto work = [&] {
    return idempotency_key_.empty() ? run_now(transaction, budget) : run_once(transaction, budget);
  };
  return with_memory_errors([&] { return run_contained(*setting_, statement_->text, *prepared_, work); });
}

Result<replication::ClientWrite::Outcome> LaneStatement::run_once(graph::GraphTransaction& transaction, Budget budget) {
  KeyedTransaction keyed(*setting_, idempotency_key_);
  GRAFT_TRY_ASSIGN(first_answer_, keyed.first_answer(transaction, *statement_));
  if (first_answer_) return Outcome::kDone;
  const graph::WriteCounters before = transaction.counters();
  GRAFT_TRY_ASSIGN(const Outcome outcome, run_now(transaction, budget));
  if (outcome != Outcome::kDone) return outcome;
  auto told = std::make_shared<Told>(Told{.rows = {.count = rows_.rows()}, .ended = !rows_.has_spilled_rows()});
  if (rows_.bytes() <= KeyedTransaction::kKeptBytes) told->kept = rows_.messages();
  keyed.answered(std::move(told), transaction.counters() - before);
  GRAFT_TRY_ASSIGN(std::optional<graph::Receipt> receipt, keyed.receipt());
  if (receipt) GRAFT_TRY(transaction.add_receipt(*std::move(receipt)));
  return outcome;
}

Result<replication::ClientWrite::Outcome> LaneStatement::run_now(graph::GraphTransaction& transaction, Budget budget) {
  rows_.clear();
  profile_.reset();
  if (auto cancelled = statement_->canceller->error()) return std::move(*cancelled);
  transaction.act_for(setting_->limits());
  const bool on_lane = budget == Budget::kLane;
  const bool has_lost = std::exchange(ran_on_worker_, !on_lane) && prepared_->effects().changes_records();
  const env::Duration time = has_lost ? replication::kLaneTimeOfRecords : replication::kLaneTime;
  Limits limits;
  if (on_lane) limits = {.time = time, .cost = replication::kLaneCost, .rows = replication::kLaneRows};
  // Names and indexes may have been added since the statement was planned.
  if (const uint64_t now = transaction.view().catalog().version(); now != catalog_version_) {
    Result<Prepared> prepared = prepare(*setting_, *statement_, transaction.view(), RunOn::kWorker, limits.time);
    if (!prepared.ok()) return over_budget_or(std::move(prepared).error(), limits.time);
    prepared_ = std::move(prepared).value();
    catalog_version_ = now;
  }
  if (on_lane && !has_lost && (prepared_->expects_large_write() || prepared_->running_time().writes_too_long()))
    return Outcome::kOverBudget;
  const graph::ReplayCost cost_before = transaction.replay_cost();
  const ClockWithoutWrites credited(setting_->services->clock, transaction);
  const bool gets_credit =
      !is_short() && statement_->sources == nullptr && prepared_->mode() != cypher::QueryMode::kProfile;
  const env::Clock& clock = gets_credit ? static_cast<const env::Clock&>(credited) : setting_->services->clock;
  if (on_lane && gets_credit) limits.clock = &clock;
  const env::Duration begun = clock.monotonic();
  GRAFT_TRY_ASSIGN(const Outcome outcome, execute(transaction, limits));
  prepared_->running_time().note_write(outcome == Outcome::kOverBudget ||
                                       clock.monotonic() - begun > replication::kLaneTime ||
                                       transaction.replay_cost() > cost_before + replication::kLaneCost);
  return outcome;
}

Result<replication::ClientWrite::Outcome> LaneStatement::execute(graph::GraphTransaction& transaction,
                                                                 const Limits& limits) {
  if (statement_->sources != nullptr) statement_->sources->rewind();
  cypher::ExecutionOptions options =
      execution_options(*setting_, *statement_, transaction.view(), &transaction, limits.time);
  if (limits.clock != nullptr) options.clock = limits.clock;
  options.brief = limits.cost.has_value();
  const std::shared_ptr<cypher::Execution> execution =
      setting_->services->engine.start(prepared_, transaction.view(), &transaction, std::move(options));
  statement_->canceller->attach(execution);
  transaction.limit_cost(limits.cost);
  const absl::Cleanup over = [&] {
    transaction.limit_cost(std::nullopt);
    statement_->canceller->detach();
  };
  Result<Outcome> outcome = drain(*execution, transaction, limits.rows);
  return outcome.ok() ? outcome : over_budget_or(std::move(outcome).error(), limits.time);
}

Result<replication::ClientWrite::Outcome> LaneStatement::drain(cypher::Execution& execution,
                                                               graph::GraphTransaction& transaction, size_t max_rows) {
  bool done = false;
  while (!done) {
    GRAFT_TRY_ASSIGN(cypher::RowBatch batch, execution.next(kRowsPerStep, &done));
    GRAFT_TRY(execution.run_within([&] {
      rows_.append(batch, setting_->format, transaction.view());
      return Status();
    }));
    if (transaction.has_own_fork()) GRAFT_TRY(rows_.charge_or_spill(*setting_, statement_->transaction_number, done));
    else if (rows_.rows() > max_rows || !rows_.try_charge(*setting_)) return Outcome::kOverBudget;
    // The batch counts as the statement's memory until it is freed within the statement.
    if (!done)
      GRAFT_TRY(execution.run_within([&] {
        batch = {};
        return Status();
      }));
  }
  if (prepared_->mode() == cypher::QueryMode::kProfile) profile_ = execution.profile();
  GRAFT_TRY(transaction.check_before_triggers());
  return Outcome::kDone;
}

}  // namespace graft::server
