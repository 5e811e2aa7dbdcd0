#include "graph/write/statement_undo.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/check.h"
#include "base/work_meter.h"
#include "graph/history/batch_origins.h"
#include "graph/history/time_limit.h"

namespace graft::graph {
namespace {

// Each group of batches costs one pass over the overlapping commits. Its summary needs memory only for the entities
// that later commits have changed again, and this allowance leaves most of the budget to the batch's transaction.
constexpr uint64_t kAllowedBytesPerEvent = 4096;

Error not_a_batch(TxId tx) {
  return {ErrorCode::kArgument,
          fmt::format("The history cannot tell which commits belong with commit {0}. That commit is not a batch of IN "
                      "TRANSACTIONS or apoc.periodic.*, or its statement began before the cluster had format 9. CALL "
                      "db.undo({0}) undoes that commit alone.",
                      tx)};
}

}  // namespace

StatementUndo::StatementUndo(const GraphView& start, Purpose purpose, uint64_t memory_bytes)
    : history_(std::make_shared<RetainedHistory>(start)),
      purpose_(purpose),
      group_events_(memory_bytes / kAllowedBytesPerEvent) {}

Result<std::unique_ptr<StatementUndo>> StatementUndo::make(const GraphView& start, TxId tx, uint64_t now_us,
                                                           Purpose purpose, uint64_t memory_bytes) {
  std::unique_ptr<StatementUndo> undo(new StatementUndo(start, purpose, memory_bytes));
  GRAFT_TRY(undo->find_batches(tx, readable_history(start, now_us)));
  return undo;
}

Status StatementUndo::find_batches(TxId tx, const HistoryState& window) {
  HistoryCursor history(history_->start());
  const Status in_window = check_in_window(window, static_cast<int64_t>(tx));
  if (tx == 0) return in_window;
  statement_id_ = tx;  // a statement keeps its id after its first batch has left the window
  if (in_window.ok()) {
    GRAFT_TRY_ASSIGN(const RecordedBatch named, read_batch(history, tx));
    statement_id_ = named.origin.statement_id(tx);
    if (statement_id_ == 0) return not_a_batch(tx);
  }
  has_first_batch_ = statement_id_ > window.base_tx;

  absl::flat_hash_set<TxId> undone;
  for (TxId at = window.last_tx; at > window.base_tx && at >= statement_id_; --at) {
    WorkMeter::steps(1);
    GRAFT_TRY_ASSIGN(const RecordedBatch batch, read_batch(history, at));
    const bool is_undone = undone.erase(at) != 0;
    if (batch.origin.undone_tx != 0 && !is_undone) undone.insert(batch.origin.undone_tx);
    if (batch.origin.statement_id(at) != statement_id_) continue;
    token_ = batch.origin.token;
    if (batch.events == 0) continue;  // an undo leaves the schema alone
    ++batches_;
    if (!is_undone) pending_.push_back({at, batch.events});
  }
  return token_ != 0 ? Status() : in_window;
}

std::optional<std::string> StatementUndo::lost_batches() const {
  if (has_first_batch_) return std::nullopt;
  return fmt::format(
      "The first batches of statement {} have left the history's window, and cannot be undone. Only a backup or a "
      "snapshot can have the data from before those batches.",
      statement_id_);
}

TxId StatementUndo::next_batch() { return taken_ < pending_.size() ? pending_[taken_++].tx : 0; }

Result<std::optional<UndoPlan>> StatementUndo::plan(const GraphView& present) {
  GRAFT_CHECK(taken_ > 0);
  const TxId tx = pending_[taken_ - 1].tx;
  if (purpose_ == Purpose::kUndo) GRAFT_TRY(follow(present));
  if (newly_undone_.contains(tx)) return std::optional<UndoPlan>();
  if (taken_ > group_end_) GRAFT_TRY(begin_group());
  for (; earliest_tx_ > tx; --earliest_tx_) {
    GRAFT_TRY(for_each_recorded_event(
        history_->start(), earliest_tx_ - 1, earliest_tx_,
        [&](const EncodedEvent& event, TxId by) { return add_event(event, by, LaterEvents::End::kEarliest); }));
  }
  GRAFT_TRY_ASSIGN(UndoPlan plan, UndoPlan::make(present, tx, scope_));
  return std::optional(std::move(plan));
}

// Takes note of the commits since the last plan.
Status StatementUndo::follow(const GraphView& present) {
  const TxId known_tx = history_->last_tx();
  if (!history_->extend(GraphView(present.version().in(present.database())))) {
    return Error{ErrorCode::kProcedureCallFailed,
                 "The history has lost commits that were made during the undo, because it was purged or is too small."};
  }
  HistoryCursor history(present.reader());
  for (TxId tx = known_tx + 1; tx <= history.state().last_tx; ++tx) {
    WorkMeter::steps(1);
    GRAFT_TRY_ASSIGN(const RecordedBatch batch, read_batch(history, tx));
    if (batch.origin.token == token_)
      return Error{ErrorCode::kProcedureCallFailed, "The statement has committed another batch during the undo."};
    if (!is_pending(batch.origin.undone_tx)) continue;
    new_undos_.insert(tx);
    newly_undone_.insert(batch.origin.undone_tx);
  }
  if (taken_ > group_end_) return {};
  return history_->for_each_event(
      known_tx, [&](const EncodedEvent& event, TxId by) { return add_event(event, by, LaterEvents::End::kLatest); });
}

Status StatementUndo::begin_group() {
  scope_ = std::make_shared<UndoScope>(history_);
  group_end_ = taken_ - 1;
  earliest_tx_ = pending_[group_end_].tx;
  uint64_t events = 0;
  do {
    events += pending_[group_end_].events;
    GRAFT_TRY(scope_->watched.add_commit(history_->start(), pending_[group_end_].tx));
    ++group_end_;
  } while (group_end_ < pending_.size() && events + pending_[group_end_].events <= group_events_);
  scope_->oldest_tx = pending_[group_end_ - 1].tx;
  GRAFT_TRY(find_overlapping_commits());
  for (auto tx = std::ranges::upper_bound(overlapping_, earliest_tx_); tx != overlapping_.end(); ++tx) {
    GRAFT_TRY(history_->for_each_event(*tx - 1, *tx, [&](const EncodedEvent& event, TxId by) {
      return add_event(event, by, LaterEvents::End::kLatest);
    }));
  }
  return {};
}

// Reads each commit once, so that the groups need not read all later batches again and again.
Status StatementUndo::find_overlapping_commits() {
  const auto overlaps = [&](const EncodedEvent& event) {
    const EntityRef entity = event.entity();
    if (of_batches_.changed.contains(entity)) return true;
    if (operation_of(event.type) == Operation::kUpdate) return false;
    // A preview has to know which relationships the later batches leave at a new node.
    return entity.is_node() ? of_batches_.ends.contains(entity.id())
                            : purpose_ == Purpose::kPreview && !of_batches_.created_nodes.empty();
  };
  for (TxId tx = std::max(examined_tx_ + 1, pending_.back().tx); tx <= history_->last_tx(); examined_tx_ = tx++) {
    if (new_undos_.contains(tx)) continue;
    bool has_overlap = false;
    GRAFT_TRY(history_->for_each_event(tx - 1, tx, [&](const EncodedEvent& event, TxId) {
      has_overlap = has_overlap || overlaps(event);
      return Status();
    }));
    if (has_overlap) overlapping_.push_back(tx);
    if (is_pending(tx)) GRAFT_TRY(of_batches_.add_commit(history_->start(), tx));
  }
  return {};
}

Status StatementUndo::add_event(const EncodedEvent& event, TxId tx, LaterEvents::End end) {
  // The undo of a batch changes only what that batch has changed, so the summary would learn nothing from it.
  if (new_undos_.contains(tx)) return {};
  if (purpose_ == Purpose::kPreview && is_pending(tx)) GRAFT_TRY(scope_->state.undo(event, tx, end));
  return scope_->later.add(event, tx, end);
}

bool StatementUndo::is_pending(TxId tx) const {
  return std::ranges::binary_search(pending_, tx, std::ranges::greater(), &Batch::tx);
}

}  // namespace graft::graph
