// Ends commits, and returns their change sets.

#include "graph/write/change_targets.h"
#include "graph/write/transaction_state.h"

namespace graft::graph {

void GraphMutations::State::forget_undo_log() {
  undo.clear();
  undone_ranges.clear();
  undos.clear();
  history.forget_draft();
}

void GraphMutations::State::forget_changes() {
  forget_undo_log();
  writer.release_dropped_graphs();
  marks.clear();
  pending.truncate(0);
  checked_notes = 0;
  rule_guard.forget_created();
  counters = {};
  changes.clear();
  additions.clear();
  stored_maps.clear();
  known_keys.clear();
}

void GraphMutations::State::ask_history(HistoryRequest request) {
  // A shadow that is being filled has the old history.
  if (is_checked() && request == HistoryRequest::kPurge) terms.write_history();
  remember({.kind = UndoRecord::Kind::kTrimHistory, .token = static_cast<uint32_t>(request)});
  record(ChangeKind::kTrimHistory, [&](ByteWriter& w) { w.varint(static_cast<uint64_t>(request)); });
}

void GraphMutations::trim_history(bool purge) {
  if (has_history(state_->writer.reader())) state_->ask_history(purge ? HistoryRequest::kPurge : HistoryRequest::kTrim);
}

void GraphMutations::State::ask_history(const HistoryHold& hold) {
  remember({.kind = UndoRecord::Kind::kHoldHistory,
            .token = static_cast<uint32_t>(hold.is_limited),
            .id = hold.holder,
            .start = hold.after_tx,
            .end = hold.until_us});
  record(ChangeKind::kHoldHistory, [&](ByteWriter& w) {
    w.u64(hold.holder);
    w.varint(hold.after_tx);
    w.varint(hold.until_us);
    w.varint(hold.is_limited);
  });
}

// A reader can repair nothing, and must not keep old values readable beyond the database's retention time.
bool GraphMutations::State::may_prolong_history() const {
  return !privileges.applies() || privileges.rights()->may_write_anything();
}

void GraphMutations::protect_history() {
  if (state_->may_prolong_history()) state_->ask_history(HistoryRequest::kProtect);
}

void GraphMutations::hold_history(const HistoryHold& hold) {
  if (state_->may_prolong_history() && state_->writer.may_write(kFormatWithHeldHistory)) state_->ask_history(hold);
}

ChangeSetBytes GraphTransaction::change_set(size_t until) const {
  state_->record_rewritten_maps();
  if (change_bytes() == 0) return {};
  ChangeSetBytes all(1, static_cast<char>(kChangeSetFormat));
  if (is_huge())
    for (const std::string_view spilled : state_->huge->change_sets) all += spilled.substr(1, until - (all.size() - 1));
  all.append(state_->changes, 0, until - (all.size() - 1));
  return all;
}

bool GraphTransaction::draft_record(Enrichment mode, uint64_t max_bytes) {
  return state_->history.draft_record(mode, max_bytes);
}

ChangeSetBytes GraphTransaction::take_change_set(const CommitHeader* header) {
  constexpr size_t kUsualHeaderBytes = 128;
  State& s = *state_;
  s.record_rewritten_maps();
  ChangeSetBytes out;
  if (!s.changes.empty()) {
    out.reserve(s.changes.size() + kUsualHeaderBytes);
    s.history.end_commit(header, &out);
    out += s.changes;
  }
  s.forget_changes();
  return out;
}

// Appends the history record to the changes as RecordParts, which are applied to the shadow like any other change.
GraphTransaction::HugeCommit GraphTransaction::take_huge_commit(const CommitHeader& header) {
  State& s = *state_;
  GRAFT_CHECK(is_huge());
  s.record_rewritten_maps();
  const bool recorded = s.history.end_huge_commit(header, [&](const RecordPart& part) {
    s.record(ChangeKind::kRecordPart, [&](ByteWriter& w) {
      const uint64_t mode = static_cast<uint64_t>(part.options.capture) + (part.is_undo ? kRecordPartOfUndo : 0);
      for (const uint64_t number :
           {part.time_us, mode, part.options.keep_seconds, part.options.keep_bytes, part.record_bytes, part.first_seq})
        w.varint(number);
      w.bytes(part.content);
    });
  });
  s.spill_changes();
  return {s.huge->change_sets, recorded ? GraphExchange::kRecordedShadow : GraphExchange::kUnrecordedShadow};
}

// ---- a held commit: its changes are complete, but concurrent commits are ordered before it

void GraphTransaction::hold_commit(Enrichment mode) {
  State& s = *state_;
  s.history.hold(mode);
  s.forget_changes();
  std::string().swap(s.changes);  // the caller has its copy
  s.writer.batch().write_all();   // flush now, so that the lane need not do so when it finishes the commit
}

bool GraphTransaction::add_earlier(std::string_view change_set, const ChangeTargets& targets) {
  State& s = *state_;
  GRAFT_CHECK(s.history.is_holding() && s.changes.empty());
  const std::optional<std::string> left = targets.without_overwritten(change_set);
  if (!left || !replay(*left, true).ok()) return false;
  // The parts of a large transaction may hold a snapshot, and a fork that has linked roots cannot be rebased.
  UndoRecord record;
  for (UndoLog::Position at = 0; s.undo.next(&at, &record);) {
    if (record.kind == UndoRecord::Kind::kCopiedGraph || record.kind == UndoRecord::Kind::kExchangedGraph) return false;
  }
  s.history.note_earlier(change_set);
  s.forget_changes();
  s.writer.batch().write_all();
  s.terms = WriteSet();
  return true;
}

ChangeSetBytes GraphTransaction::take_held_commit(std::string_view change_set, const GraphView& head,
                                                  const CommitHeader* header) {
  State& s = *state_;
  GRAFT_CHECK(s.history.is_holding() && !change_set.empty());
  s.record_rewritten_maps();
  ChangeSetBytes out;
  s.history.end_held_commit(head, header, &out);
  out += change_set.substr(1);
  out += s.changes;
  s.forget_changes();
  return out;
}

}  // namespace graft::graph
