#include "server/transaction/transaction_history.h"

#include <algorithm>

#include "replication/commit/write_limits.h"
#include "server/statement/statement_runner.h"

namespace graft::server {
namespace {

constexpr size_t kEntryBytes = 512;                      // about what an entry takes beside its text and parameters
constexpr size_t kMaxUnrecordedBytes = size_t{1} << 20;  // small, because this memory is not charged to any pool
constexpr uint64_t kRowsDroppedAtOnce = 1024;

Error told_otherwise() {
  return {ErrorCode::kConflict, "a statement whose answer the client had got has other results now"};
}

// About the memory that it takes to keep a statement, which has its sources, for another run.
size_t kept_bytes(const Statement& statement) {
  size_t bytes = kEntryBytes + statement.text.size() + statement.sources->bytes();
  for (const auto& [name, value] : statement.parameters) bytes += name.size() + sizeof(value) + value.heap_bytes();
  return bytes;
}

}  // namespace

bool TransactionHistory::has_room_for_unrecorded(const Statement& statement,
                                                 const cypher::PreparedQuery& prepared) const {
  return unrecorded_bytes_ + kept_bytes(statement) + prepared.memory_bytes() <= kMaxUnrecordedBytes;
}

void TransactionHistory::add(std::shared_ptr<const Statement> statement, const StatementResult& result,
                             env::Duration took, const StatementSetting* unrecorded) {
  GRAFT_CHECK(!receipt_ && statement->sources != nullptr);
  if (unrecorded != nullptr) {
    unrecorded_bytes_ += kept_bytes(*statement) + result.prepared()->memory_bytes();
    unrecorded_.push_back({{statement, result.told()}, *unrecorded, result.prepared()});
  }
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
    entries_.push_back({std::move(statement), result.told(), result.counters()});
  } else {
    entries_ = {};
    share_.resize(0);
  }
}

Result<replication::ClientWrite::Outcome> TransactionHistory::run(graph::GraphTransaction& transaction, Budget budget) {
  GRAFT_CHECK(complete_);
  GRAFT_CHECK(!transaction.has_own_fork() || !transaction.has_changes());  // a repetition starts from nothing
  if (entries_.empty()) return Outcome::kDone;
  if (receipt_ && transaction.receipt(receipt_->id)) return graph::receipt_conflict();
  const bool with_budget = budget == Budget::kLane;  // else it has a limit of its own
  if (with_budget && !changes_records_ && took_ > replication::kFirstRunForLane) return Outcome::kOverBudget;
  // A part may have to rebuild a past state, however short its first run was.
  const auto has_parts = [](const Entry& entry) { return entry.statement->other_graphs != nullptr; };
  if (with_budget && std::ranges::any_of(entries_, has_parts)) return Outcome::kOverBudget;
  const env::Duration on_lane = changes_records_ ? replication::kLaneTimeOfRecords : replication::kLaneTime;
  const env::Duration begun = setting_.services->clock.monotonic(), limit = with_budget ? on_lane : 2 * kLongest;
  StatementSetting setting = setting_;
  GRAFT_TRY(renew_rights(transaction.view(), &setting));
  for (const Entry& entry : entries_) {
    const env::Duration left = limit - (setting_.services->clock.monotonic() - begun);
    const Status same = left > env::Duration(0) ? run_again(entry, setting, nullptr, {.timeout = left}, transaction)
                                                : Status(Error{ErrorCode::kTimeout, "no time is left"});
    if (same.ok()) continue;
    if (with_budget && same.error().code == ErrorCode::kTimeout) return Outcome::kOverBudget;
    return same.error().code == ErrorCode::kInternal ? same.error() : told_otherwise();
  }
  if (receipt_) GRAFT_TRY(transaction.add_receipt(*receipt_));
  return Outcome::kDone;
}

// The graph is still unchanged, so a read with the same answer has the read set that its first run would have had.
Status TransactionHistory::record_reads(graph::GraphTransaction& transaction, const Statement& current) {
  GRAFT_CHECK(unrecorded_.empty() || !transaction.has_changes());
  unrecorded_bytes_ = 0;
  for (const UnrecordedRead& read : std::exchange(unrecorded_, {}))
    GRAFT_TRY(run_again(read.entry, read.setting, read.prepared, current, transaction));
  return {};
}

// Runs the statement as far as its first run has come.
Status TransactionHistory::run_again(const Entry& entry, const StatementSetting& setting, Prepared prepared,
                                     const Statement& limits, graph::GraphTransaction& transaction) {
  Statement statement = *entry.statement;
  statement.canceller = limits.canceller;
  statement.timeout = limits.timeout;
  statement.timeout_code = limits.timeout_code;
  transaction.act_for(setting.limits());
  StatementRunner runner(setting, statement, std::move(prepared));
  if (runner.prepared() == nullptr) GRAFT_TRY(runner.plan(transaction.view()));
  return runner.contained([&]() -> Status {
    const graph::WriteCounters before = transaction.counters();
    const bool writes = runner.prepared()->type() != cypher::QueryType::kRead;
    const std::shared_ptr<StatementResult> result =
        runner.open({std::shared_ptr<void>(), &transaction.view()}, writes ? &transaction : nullptr);
    const RowDigest& rows = result->told()->produced;
    const uint64_t wanted = entry.told->produced.count + (entry.told->all_produced ? 1 : 0);
    while (!result->done() && rows.count < wanted) {
      GRAFT_TRY(result->produce(std::min(kRowsDroppedAtOnce, wanted - rows.count), 1));
      result->rows().clear();
    }
    GRAFT_TRY(transaction.memory_status());
    if (rows != entry.told->produced || transaction.counters() - before != entry.counters) return told_otherwise();
    return {};
  });
}

}  // namespace graft::server
