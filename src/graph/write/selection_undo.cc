#include "graph/write/selection_undo.h"

#include <algorithm>

#include "base/check.h"
#include "base/work_meter.h"
#include "graph/history/batch_origins.h"

namespace graft::graph {
namespace {

// Each group of commits costs one pass over the overlapping commits. Its summary needs memory only for the entities
// that later commits have changed again, and this allowance leaves most of the budget to the undo's transaction.
constexpr uint64_t kAllowedBytesPerEvent = 4096;

}  // namespace

SelectionUndo::SelectionUndo(const GraphView& start, const SelectedCommits& selected, Purpose purpose,
                             OnConflict on_conflict, uint64_t memory_bytes)
    : history_(std::make_shared<RetainedHistory>(start)),
      selected_(selected),
      pending_(selected.pending),
      purpose_(purpose),
      on_conflict_(on_conflict),
      group_events_(memory_bytes / kAllowedBytesPerEvent) {}

TxId SelectionUndo::next_commit() { return taken_ < pending_.size() ? pending_[taken_++].tx : 0; }

Result<std::optional<UndoStep>> SelectionUndo::plan(const GraphView& present) {
  GRAFT_CHECK(taken_ > 0);
  const TxId tx = pending_[taken_ - 1].tx;
  if (reversed_.size() != selected_.splits.size()) GRAFT_TRY(read_splits());
  if (purpose_ == Purpose::kUndo) GRAFT_TRY(follow(present));
  if (newly_undone_.contains(tx)) return std::optional<UndoStep>();
  // A preview also completes a group that has ended, since the next group inherits a part of its state.
  if (taken_ <= group_end_ || purpose_ == Purpose::kPreview) GRAFT_TRY(add_commits_after(tx));
  if (taken_ > group_end_) GRAFT_TRY(begin_group());

  GRAFT_TRY_ASSIGN(UndoPlan plan, UndoPlan::make(present, tx, scope_, reversed_of(tx)));
  GRAFT_TRY_ASSIGN(UndoVerdict verdict, plan.judge(on_conflict_ == OnConflict::kSplit));
  const UndoStep::Outcome outcome = outcome_of(verdict);
  if (purpose_ == Purpose::kPreview && outcome == UndoStep::Outcome::kSkip) skipped_.insert(tx);
  if (purpose_ == Purpose::kPreview && outcome == UndoStep::Outcome::kSplit) split_[tx] = verdict.remainders;
  return std::optional(UndoStep{std::move(plan), std::move(verdict), outcome});
}

UndoStep::Outcome SelectionUndo::outcome_of(const UndoVerdict& verdict) const {
  using enum UndoStep::Outcome;
  if (!verdict.conflict) return kUndo;
  if (on_conflict_ == OnConflict::kFail) return kFail;
  return on_conflict_ == OnConflict::kSplit && verdict.counts != EventCounts{} ? kSplit : kSkip;
}

Status SelectionUndo::read_splits() {
  for (const auto& [tx, undos] : selected_.splits)
    for (const TxId undo : undos) GRAFT_TRY(reversed_[tx].add_undo(history_->start(), undo));
  return {};
}

const ReversedChanges& SelectionUndo::reversed_of(TxId tx) const {
  static const ReversedChanges kNone;
  const auto found = reversed_.find(tx);
  return found == reversed_.end() ? kNone : found->second;
}

// Takes note of the commits since the last plan.
Status SelectionUndo::follow(const GraphView& present) {
  const TxId known_tx = history_->last_tx();
  if (!history_->extend(GraphView(present.version().in(present.database())))) {
    return Error{ErrorCode::kProcedureCallFailed,
                 "The history has lost commits that were made during the undo, because it was purged or is too small."};
  }
  HistoryCursor history(present.reader());
  bool has_other_commits = false;
  for (TxId tx = known_tx + 1; tx <= history.state().last_tx; ++tx) {
    WorkMeter::steps(1);
    GRAFT_TRY_ASSIGN(const RecordedCommit commit, read_commit(history, tx));
    const BatchOrigin& origin = commit.author.batch;
    if (origin.token != 0 && origin.token == selected_.statement_token)
      return Error{ErrorCode::kProcedureCallFailed, "The statement has committed another batch during the undo."};
    bool is_step = false;
    for (const UndoNote& note : commit.author.undos) {
      if (!is_pending(note.tx)) continue;
      newly_undone_.insert(note.tx);
      is_step = note.by_selection;
    }
    if (is_step) {
      new_undos_.insert(tx);
    } else {
      has_other_commits = true;
      if (commit.is_undo) other_undos_.insert(tx);
    }
  }
  if (scope_ == nullptr || !has_other_commits) return {};
  return history_->for_each_event(
      known_tx, [&](const EncodedEvent& event, TxId by) { return add_event(event, by, LaterEvents::End::kLatest); });
}

Status SelectionUndo::add_commits_after(TxId tx) {
  for (; earliest_tx_ > tx; --earliest_tx_) {
    GRAFT_TRY(for_each_recorded_event(
        history_->start(), earliest_tx_ - 1, earliest_tx_,
        [&](const EncodedEvent& event, TxId by) { return add_event(event, by, LaterEvents::End::kEarliest); }));
  }
  return {};
}

Status SelectionUndo::begin_group() {
  const std::shared_ptr<UndoScope> last_group = std::exchange(scope_, std::make_shared<UndoScope>(history_));
  if (last_group != nullptr) scope_->state.take_deleted_relationships(&last_group->state);
  group_end_ = taken_ - 1;
  earliest_tx_ = pending_[group_end_].tx;
  uint64_t events = 0;
  do {
    events += pending_[group_end_].events;
    GRAFT_TRY(scope_->watched.add_commit(history_->start(), pending_[group_end_].tx));
    ++group_end_;
  } while (group_end_ < pending_.size() && events + pending_[group_end_].events <= group_events_);
  scope_->oldest_tx = pending_[group_end_ - 1].tx;

  const auto add = [&](const EncodedEvent& event, TxId by) { return add_event(event, by, LaterEvents::End::kLatest); };
  if (last_group == nullptr) return history_->for_each_event(earliest_tx_, add);
  GRAFT_TRY(find_overlapping_commits());
  for (auto tx = std::ranges::upper_bound(overlapping_, earliest_tx_); tx != overlapping_.end(); ++tx)
    GRAFT_TRY(history_->for_each_event(*tx - 1, *tx, add));
  return {};
}

// Reads each commit once, so that the groups need not read all later commits again and again.
Status SelectionUndo::find_overlapping_commits() {
  const auto overlaps = [&](const EncodedEvent& event) {
    if (of_pending_.changed.contains(event.entity())) return true;
    // A preview has to know which relationships the earlier steps restore at a new node.
    if (event.type == EventType::kRelationshipDeleted)
      return purpose_ == Purpose::kPreview && !of_pending_.created_nodes.empty();
    return (event.type == EventType::kNodeCreated || event.type == EventType::kNodeDeleted) &&
           of_pending_.ends.contains(event.id);
  };
  for (TxId tx = std::max(examined_tx_ + 1, pending_.back().tx); tx <= history_->last_tx(); examined_tx_ = tx++) {
    if (new_undos_.contains(tx)) continue;
    bool has_overlap = false;
    GRAFT_TRY(history_->for_each_event(tx - 1, tx, [&](const EncodedEvent& event, TxId) {
      has_overlap = has_overlap || overlaps(event);
      return Status();
    }));
    if (has_overlap) overlapping_.push_back(tx);
    if (is_pending(tx)) GRAFT_TRY(of_pending_.add_commit(history_->start(), tx));
  }
  return {};
}

Status SelectionUndo::add_event(const EncodedEvent& event, TxId tx, LaterEvents::End end) {
  // The undo of a commit changes only what that commit has changed, so the summary would learn nothing from it.
  if (new_undos_.contains(tx)) return {};
  if (purpose_ == Purpose::kPreview && is_pending(tx)) GRAFT_TRY(assume_undone(event, tx, end));
  GRAFT_TRY(note_update(event, tx));
  return scope_->later.add(event, tx, end);
}

Status SelectionUndo::note_update(const EncodedEvent& encoded, TxId tx) {
  if (operation_of(encoded.type) != Operation::kUpdate || !scope_->watched.changed.contains(encoded.entity()) ||
      !stays(tx))
    return {};
  Event event;
  if (!decode_event(encoded, Enrichment::kOff, &event)) return damaged_history();
  reversed_of(tx).remove_from(&event);
  const bool is_undo = selected_.undos.contains(tx) || other_undos_.contains(tx);
  const auto note = [&](UndoScope::LastUpdates& updates, uint32_t token) {
    if (UndoScope::LastUpdate& last = updates[{event.entity, token}]; last.tx < tx) last = {tx, is_undo};
  };
  for (const auto& [key, old] : event.before) note(scope_->property_updates, key);
  for (const std::vector<LabelId>* labels : {&event.labels_removed, &event.labels_added})
    for (const LabelId label : *labels) note(scope_->label_updates, label);
  return {};
}

// A pending commit is asked about only after its step.
bool SelectionUndo::stays(TxId tx) const {
  if (!is_pending(tx)) return !selected_.cancelled.contains(tx);
  return purpose_ == Purpose::kPreview ? skipped_.contains(tx) : !newly_undone_.contains(tx);
}

Status SelectionUndo::assume_undone(const EncodedEvent& event, TxId tx, LaterEvents::End end) {
  if (skipped_.contains(tx)) return {};
  if (const auto split = split_.find(tx); split != split_.end() && split->second.contains(event.entity())) {
    if (const std::optional<Event>& rest = split->second.at(event.entity())) scope_->state.undo_update(*rest, tx, end);
    return {};
  }
  if (reversed_of(tx).has_whole(event.entity())) return {};
  if (!reversed_.contains(tx) || operation_of(event.type) != Operation::kUpdate)
    return scope_->state.undo(event, tx, end);
  Event rest;
  if (!decode_event(event, Enrichment::kOff, &rest)) return damaged_history();
  reversed_of(tx).remove_from(&rest);
  scope_->state.undo_update(rest, tx, end);
  return {};
}

bool SelectionUndo::is_pending(TxId tx) const {
  return std::ranges::binary_search(pending_, tx, std::ranges::greater(), &SelectedCommits::Commit::tx);
}

}  // namespace graft::graph
