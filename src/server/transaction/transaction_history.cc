#include "server/transaction/transaction_history.h"

#include <algorithm>

#include "replication/commit/write_limits.h"

namespace graft::server {
namespace {

constexpr size_t kEntryBytes = 512;  // about what an entry takes beside its text and parameters

Error told_otherwise() { return {ErrorCode::kConflict, "The statements of the transaction have other results now."}; }

}  // namespace

size_t kept_bytes(const Statement& statement) {
  size_t bytes = kEntryBytes + statement.text.size() + statement.sources->bytes();
  for (const auto& [name, value] : statement.parameters) bytes += name.size() + sizeof(value) + value.heap_bytes();
  return bytes;
}

bool TransactionHistory::has_ample_room(const Statement& statement, env::Duration took) const {
  return complete_ && statement.server_calls == nullptr && statement.sources->complete() &&
         bytes_ + kept_bytes(statement) <= kMaxBytes / 2 && took_ + took <= kLongest / 2;
}

void TransactionHistory::add(std::shared_ptr<const Statement> statement, const StatementResult& result,
                             env::Duration took) {
  if (!complete_) return;
  bytes_ += kept_bytes(*statement);
  took_ += took;
  changes_records_ |= result.prepared()->effects().changes_records();
  // The recorded answers of other members, or of a backup, may be large.
  const bool holds_answers =
      statement->server_calls != nullptr &&
      result.prepared()->effects().has_any({cypher::Effect::kAsksMember, cypher::Effect::kTransfersPages});
  complete_ = !holds_answers && statement->sources->complete() && bytes_ <= kMaxBytes && took_ <= kLongest &&
              share_.resize(bytes_);
  if (complete_) {
    entries_.push_back({std::move(statement), result.told(), result.counters(),
                        result.prepared()->type() != cypher::QueryType::kRead});
  } else {
    entries_ = {};
    share_.resize(0);
  }
}

Result<replication::ClientWrite::Outcome> TransactionHistory::run(graph::GraphTransaction& transaction, Budget budget) {
  if (entries_.empty()) return Outcome::kDone;
  if (receipt_ && transaction.receipt(receipt_->id)) return graph::receipt_conflict();
  const bool with_budget = budget == Budget::kLane;  // else it has a limit of its own
  if (with_budget && !changes_records_ && took_ > replication::kFirstRunForLane) return Outcome::kOverBudget;
  const env::Duration on_lane = changes_records_ ? replication::kLaneTimeOfRecords : replication::kLaneTime;
  const env::Duration begun = setting_.services->clock.monotonic(), limit = with_budget ? on_lane : 2 * kLongest;
  StatementSetting setting = setting_;
  GRAFT_TRY(renew_rights(transaction.view(), &setting));
  transaction.act_for(setting.limits());
  for (const Entry& entry : entries_) {
    const env::Duration left = limit - (setting_.services->clock.monotonic() - begun);
    Status status = left > env::Duration(0) ? run_again(setting, entry, left, transaction)
                                            : Status(Error{ErrorCode::kTimeout, "no time is left"});
    if (status.ok()) continue;
    if (with_budget && status.error().code == ErrorCode::kTimeout) return Outcome::kOverBudget;
    return status.error().code == ErrorCode::kInternal ? status.error() : told_otherwise();
  }
  if (receipt_) GRAFT_TRY(transaction.add_receipt(*receipt_));
  return Outcome::kDone;
}

Status TransactionHistory::run_again(const StatementSetting& setting, const Entry& entry, env::Duration timeout,
                                     graph::GraphTransaction& transaction) {
  Statement statement = *entry.statement;
  statement.canceller = std::make_shared<Canceller>();
  statement.timeout = timeout;
  statement.timeout_code = ErrorCode::kTimeout;
  const Told& told = *entry.told;
  GRAFT_TRY_ASSIGN(Prepared prepared, prepare(setting, statement, transaction.view()));
  StatementResult result(setting, std::move(prepared), statement.canceller);
  if (entry.writes) {
    GRAFT_TRY(result.run_write(statement, transaction));
  } else {
    result.start(statement, std::shared_ptr<const graph::GraphView>(std::shared_ptr<void>(), &transaction.view()));
    GRAFT_TRY(result.produce(told.ended ? SIZE_MAX : told.rows.count, SIZE_MAX));
  }
  RowDigest rows;
  do {
    if (result.rows().has_spilled_rows()) GRAFT_TRY(result.rows().load_spilled_rows());
    result.rows().take(told.rows.count - rows.count, SIZE_MAX, nullptr, &rows);
  } while (rows.count < told.rows.count && result.rows().has_spilled_rows());
  const bool same = rows == told.rows && (!told.ended || result.exhausted()) && result.counters() == entry.counters;
  result.abandon();
  return same ? Status() : told_otherwise();
}

}  // namespace graft::server
