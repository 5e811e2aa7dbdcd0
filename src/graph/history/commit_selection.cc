#include "graph/history/commit_selection.h"

#include <algorithm>

#include <absl/container/flat_hash_map.h>
#include <fmt/format.h>

#include "base/check.h"
#include "base/work_meter.h"
#include "graph/history/batch_origins.h"
#include "graph/history/event_values.h"

namespace graft::graph {
namespace {

Error not_a_batch(TxId tx) {
  return {ErrorCode::kArgument,
          fmt::format("The history cannot tell which commits belong with commit {0}. That commit is not a batch of IN "
                      "TRANSACTIONS or apoc.periodic.*, or its statement began before the cluster had format 9. CALL "
                      "db.undo({0}) undoes that commit alone.",
                      tx)};
}

Error lost_first_batches(TxId statement_id, const HistoryState& window) {
  return {ErrorCode::kArgument,
          fmt::format("The first batches of statement {0} have left the history's window, so nothing was undone. {1} "
                      "Only a backup or a snapshot can have the data from before those batches. To undo the other "
                      "batches, call db.undo.commits({{statement: {0}, after: {2}}}).",
                      statement_id, describe_window(window), window.base_tx)};
}

Error hidden_author() {
  return {ErrorCode::kForbidden,
          "The selection covers commits of other users, whose metadata needs the privilege SHOW TRANSACTION. To select "
          "among your own commits, add the key `user` with your name."};
}

// A statement keeps its id after its first batch has left the window.
Result<TxId> statement_id_of(HistoryCursor& history, const HistoryState& window, TxId tx) {
  if (tx != 0 && tx <= window.base_tx) return tx;
  GRAFT_TRY(check_in_window(window, static_cast<int64_t>(tx)));
  GRAFT_TRY_ASSIGN(const RecordedCommit named, read_commit(history, tx));
  const TxId id = named.author.batch.statement_id(tx);
  if (id == 0) return not_a_batch(tx);
  return id;
}

// Returns the commit after which the search begins.
Result<TxId> start_of(const CommitSelection& selection, const HistoryState& window, TxId statement_id) {
  GRAFT_CHECK(selection.after || selection.statement || selection.tx_ids);
  TxId start = std::max(selection.after.value_or(0), window.base_tx);
  if (statement_id != 0) start = std::max(start, statement_id - 1);
  if (!selection.tx_ids) return start;
  for (const TxId tx : *selection.tx_ids)
    if (!selection.after || tx > *selection.after) GRAFT_TRY(check_in_window(window, static_cast<int64_t>(tx)));
  return std::max(start, selection.tx_ids->empty() ? window.last_tx : std::max<TxId>(selection.tx_ids->front(), 1) - 1);
}

CommitSelection::Match match_commit(const CommitSelection& selection, TxId statement_id, TxId tx,
                                    const CommitAuthor& author) {
  using enum CommitSelection::Match;
  if (tx > selection.until || (selection.tx_ids && !std::ranges::binary_search(*selection.tx_ids, tx))) return kNo;
  if (selection.statement && author.batch.statement_id(tx) != statement_id) return kNo;
  const bool is_named = selection.statement || selection.tx_ids;
  if (!is_named && std::ranges::any_of(author.undos, &UndoNote::by_selection)) return kNo;
  return selection.match_author ? selection.match_author(author) : kYes;
}

// Whether the commit does nothing but reverse commits of the selection.
Result<bool> only_undoes_selected(const CommitSelection& selection, const SelectedCommits& selected,
                                  const CommitAuthor& author, HistoryCursor& history) {
  for (const UndoNote& note : author.undos) {
    if (!note.is_alone || note.tx <= selected.start) return false;
    GRAFT_TRY_ASSIGN(const RecordedCommit undone, read_commit(history, note.tx));
    if (match_commit(selection, selected.statement_id, note.tx, undone.author) != CommitSelection::Match::kYes)
      return false;
  }
  return !author.undos.empty();
}

}  // namespace

bool has_metadata(const CommitAuthor& author, const Map& wanted) {
  if (wanted.empty()) return true;
  const Value metadata = metadata_value(author);
  return std::ranges::all_of(wanted, [&](const auto& entry) {
    const Value* found = metadata.find(entry.first);
    return found != nullptr && equivalent(*found, entry.second);
  });
}

std::string describe_window(const HistoryState& window) {
  if (window.base_tx == window.last_tx) return "The history holds no commit.";
  return fmt::format("The history holds the commits {} to {}: see db.history().", window.base_tx + 1, window.last_tx);
}

Status check_in_window(const HistoryState& window, int64_t tx) {
  const bool existed = tx > 0 && static_cast<TxId>(tx) <= window.last_tx;
  if (existed && static_cast<TxId>(tx) > window.base_tx) return {};
  return Error{ErrorCode::kArgument,
               existed ? fmt::format("Commit {} has left the history's window. {}", tx, describe_window(window))
                       : fmt::format("There is no commit {}. {}", tx, describe_window(window))};
}

Result<SelectedCommits> select_commits(const storage::PageReader& history, const HistoryState& window,
                                       const CommitSelection& selection) {
  using enum CommitSelection::Match;
  HistoryCursor cursor(history);
  SelectedCommits selected;
  selected.end = std::min({selection.until, selection.fixed_end, window.last_tx});
  if (selection.statement) {
    GRAFT_TRY_ASSIGN(selected.statement_id, statement_id_of(cursor, window, *selection.statement));
  }
  GRAFT_TRY_ASSIGN(selected.start, start_of(selection, window, selected.statement_id));

  struct Reversal {
    bool is_whole = false;
    std::vector<TxId> by;
  };
  absl::flat_hash_map<TxId, Reversal> reversals;  // only by the undos that stay
  for (const UndoNote& note : selection.uncommitted_undos) reversals[note.tx].is_whole = true;
  for (TxId tx = window.last_tx; tx > selected.start; --tx) {
    WorkMeter::steps(8);
    GRAFT_TRY_ASSIGN(const RecordedCommit commit, read_commit(cursor, tx));
    const auto found = reversals.extract(tx);
    const Reversal reversal = found.empty() ? Reversal() : found.mapped();
    if (!found.empty()) selected.cancelled.insert(tx);
    selected.cancelled.insert(reversal.by.begin(), reversal.by.end());
    if (commit.is_undo) selected.undos.insert(tx);

    CommitSelection::Match match = match_commit(selection, selected.statement_id, tx, commit.author);
    if (match == kYes) {
      GRAFT_TRY_ASSIGN(const bool is_redundant, only_undoes_selected(selection, selected, commit.author, cursor));
      if (is_redundant) match = kNo;
    }
    if (match == kYes && tx > selected.end) ++selected.newer;
    if (match == kHidden && tx <= selected.end) return hidden_author();
    if ((match == kExpiry || match == kTrigger) && tx <= selected.end && commit.events != 0 && !reversal.is_whole)
      (match == kExpiry ? selected.expiries : selected.trigger_commits).push_back(tx);
    const bool is_selected = match == kYes && tx <= selected.end;
    if (is_selected && selection.statement) selected.statement_token = commit.author.batch.token;
    if (is_selected && commit.changed_schema) selected.schema_changes.push_back(tx);
    if (is_selected && commit.events != 0) {
      ++selected.count;
      if (!reversal.is_whole || selection.repeats_undos) selected.pending.push_back({tx, commit.events});
      if (!reversal.is_whole && !found.empty()) selected.splits[tx] = reversal.by;
    } else if (found.empty()) {
      for (const UndoNote& note : commit.author.undos) {
        reversals[note.tx].is_whole |= !note.is_split;
        reversals[note.tx].by.push_back(tx);
      }
    } else {
      // The part that this undo had reversed is back, although a later undo has reversed all the rest.
      for (const UndoNote& note : commit.author.undos)
        if (const auto later = reversals.find(note.tx); note.is_split && later != reversals.end())
          later->second.is_whole = false;
    }
  }

  if (!selection.statement || selection.after || selected.statement_id > window.base_tx) return selected;
  if (selected.statement_token != 0) return lost_first_batches(selected.statement_id, window);
  return check_in_window(window, static_cast<int64_t>(selected.statement_id)).error();
}

}  // namespace graft::graph
