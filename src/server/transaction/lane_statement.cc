#include "server/transaction/lane_statement.h"

#include "replication/commit/write_limits.h"
#include "server/statement/resend_key.h"

namespace graft::server {

LaneStatement::LaneStatement(std::shared_ptr<StatementRunner> runner, std::string idempotency_key)
    : runner_(std::move(runner)), idempotency_key_(std::move(idempotency_key)), rows_(setting_->new_share()) {}

Result<replication::ClientWrite::Outcome> LaneStatement::run(graph::GraphTransaction& transaction, Budget budget) {
  return runner_->contained(
      [&] { return idempotency_key_.empty() ? run_now(transaction, budget) : run_once(transaction, budget); });
}

Result<replication::ClientWrite::Outcome> LaneStatement::run_once(graph::GraphTransaction& transaction, Budget budget) {
  KeyedTransaction keyed(*setting_, idempotency_key_);
  GRAFT_TRY_ASSIGN(first_answer_, keyed.first_answer(transaction, *statement_));
  if (first_answer_) return Outcome::kDone;
  const graph::WriteCounters before = transaction.counters();
  GRAFT_TRY_ASSIGN(const Outcome outcome, run_now(transaction, budget));
  if (outcome != Outcome::kDone) return outcome;
  if (!transaction.has_changes() && idempotency_key_.starts_with(kResendKeyPrefix)) return outcome;
  auto told = std::make_shared<Told>(Told{.rows = rows_.rows(), .ended = !rows_.has_spilled_rows()});
  if (rows_.bytes() <= KeyedTransaction::kKeptBytes) told->kept = rows_.messages();
  keyed.answered(std::move(told), transaction.counters() - before);
  GRAFT_TRY_ASSIGN(std::optional<graph::Receipt> receipt, keyed.receipt());
  if (receipt) GRAFT_TRY(transaction.add_receipt(*std::move(receipt)));
  return outcome;
}

Result<replication::ClientWrite::Outcome> LaneStatement::run_now(graph::GraphTransaction& transaction, Budget budget) {
  rows_.clear();
  const bool on_lane = budget == Budget::kLane;
  const bool has_lost = std::exchange(ran_on_worker_, !on_lane) && is_administrative();
  StatementRunner::LaneBudget lane;
  if (on_lane) lane = {has_lost ? replication::kLaneTimeOfRecords : replication::kLaneTime, has_lost};
  const auto keep_rows = [&](cypher::Execution& execution, const cypher::RowBatch& batch, bool is_last) -> Status {
    GRAFT_TRY(execution.run_within([&] {
      rows_.append(batch, setting_->format, transaction.view());
      return Status();
    }));
    if (transaction.has_own_fork()) return rows_.charge_or_spill(*setting_, statement_->transaction_number, is_last);
    if ((!on_lane || rows_.rows() <= replication::kLaneRows) && rows_.try_charge(*setting_)) return {};
    return Error{ErrorCode::kQueryMemory, "The statement returns too many rows for the lane."};
  };
  return runner_->write(transaction, lane, keep_rows);
}

}  // namespace graft::server
