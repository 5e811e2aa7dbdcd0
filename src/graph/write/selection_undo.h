#pragma once

// Plans the undo of selected commits, newest first (ADR 0022). db.undo is the selection of one commit.
//
// Each undo records the commit that it has reversed (UndoNote). The progress is therefore a
// function of the committed history, and any later call continues where an earlier call has ended.

#include <memory>
#include <optional>
#include <vector>

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include "graph/history/commit_selection.h"
#include "graph/write/undo.h"

namespace graft::graph {

// What becomes of a commit that has a conflict. A commit that stays needs no further rule: its changes are then in the
// way of the earlier commits that it blocks, like those of any other commit.
enum class OnConflict : uint8_t { kFail, kSkip, kSplit };

struct UndoStep {
  enum class Outcome : uint8_t { kUndo, kFail, kSkip, kSplit };
  UndoPlan plan;
  UndoVerdict verdict;
  Outcome outcome = Outcome::kUndo;
};

class SelectionUndo {
 public:
  // In a preview no commit is really undone, so each step assumes that the earlier steps have been taken. A step that
  // would fail counts as taken too, so that a preview shows only the first cause of each conflict. The first step
  // assumes nothing, and so can be applied for either purpose.
  enum class Purpose : uint8_t { kUndo, kPreview };

  // `selected` must come from the history of `start`, which must be unrestricted, and must outlive this object. The
  // commits are read in groups that fit into `memory_bytes`.
  SelectionUndo(const GraphView& start, const SelectedCommits& selected, Purpose purpose, OnConflict on_conflict,
                uint64_t memory_bytes);

  // Moves to the next pending commit, and returns its txId, or 0 after the last.
  TxId next_commit();
  // Returns the step for that commit in `present`, or nullopt if a concurrent call has undone the commit. `present` is
  // the start or a later state, and must outlive the step. A step is valid until the next call of any method.
  Result<std::optional<UndoStep>> plan(const GraphView& present);

 private:
  Status follow(const GraphView& present);
  Status read_splits();
  const ReversedChanges& reversed_of(TxId tx) const;
  Status add_commits_after(TxId tx);
  Status begin_group();
  Status find_overlapping_commits();
  Status add_event(const EncodedEvent& event, TxId tx, LaterEvents::End end);
  Status note_update(const EncodedEvent& encoded, TxId tx);
  bool stays(TxId tx) const;
  Status assume_undone(const EncodedEvent& event, TxId tx, LaterEvents::End end);
  UndoStep::Outcome outcome_of(const UndoVerdict& verdict) const;
  bool is_pending(TxId tx) const;

  const std::shared_ptr<RetainedHistory> history_;
  const SelectedCommits& selected_;
  const std::vector<SelectedCommits::Commit>& pending_;
  const Purpose purpose_;
  const OnConflict on_conflict_;
  const uint64_t group_events_;
  size_t taken_ = 0;                                     // by next_commit()
  absl::flat_hash_set<TxId> new_undos_, newly_undone_;   // since the start
  absl::flat_hash_set<TxId> other_undos_;                // since the start, and not steps of this selection
  absl::flat_hash_map<TxId, ReversedChanges> reversed_;  // for SelectedCommits::splits

  // What the steps of a preview have left in place.
  absl::flat_hash_set<TxId> skipped_;
  absl::flat_hash_map<TxId, UndoVerdict::Remainders> split_;

  // The commits up to examined_tx_ that touch an entity of an earlier pending commit, in ascending order.
  std::vector<TxId> overlapping_;
  TxId examined_tx_ = 0;
  WatchedEntities of_pending_;

  // Serves the commits before pending_[group_end_], and has the commits after earliest_tx_.
  std::shared_ptr<UndoScope> scope_;
  size_t group_end_ = 0;
  TxId earliest_tx_ = 0;
};

}  // namespace graft::graph
