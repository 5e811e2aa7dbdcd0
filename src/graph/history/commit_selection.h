#pragma once

// Finds the commits that a selection names, and those among them that have not been undone yet.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include "graph/history/history_table.h"

namespace graft::graph {

// A commit is selected if it meets all conditions. One of `after`, `statement` and `tx_ids` must give the start.
//
// A commit that consists of undos is never selected together with the commits that it has reversed. A commit of an undo
// in batches (UndoNote::by_selection) is selected only by `statement` or `tx_ids`, so a repeated undo cannot reverse
// its own work.
struct CommitSelection {
  enum class Match : uint8_t { kNo, kYes, kHidden, kExpiry, kTrigger };  // the last two are left out, and listed

  std::optional<TxId> after;  // must be in the window, or its base
  TxId until = UINT64_MAX;
  TxId fixed_end = UINT64_MAX;              // later commits are only counted
  std::optional<TxId> statement;            // any batch of the statement, or the statement's id
  std::optional<std::vector<TxId>> tx_ids;  // sorted
  // Null accepts every author. kHidden: the user may not know the answer, so the selection is refused.
  std::function<Match(const CommitAuthor&)> match_author;
  std::span<const UndoNote> uncommitted_undos;  // of the selecting transaction
  bool repeats_undos = false;  // a commit that has been undone is pending too, so that its conflict is reported
};

struct SelectedCommits {
  struct Commit {
    TxId tx = 0;
    uint64_t events = 0;
  };

  TxId start = 0, end = 0;      // the selection lies in (start, end]
  size_t count = 0;             // of the commits that changed entities, including those that have been undone
  std::vector<Commit> pending;  // those that have not been undone as a whole, newest first
  std::vector<TxId> expiries, trigger_commits;  // see Match
  std::vector<TxId> schema_changes;             // the commits that changed the schema, which an undo leaves alone
  size_t newer = 0;                             // the commits that only CommitSelection::fixed_end excludes
  TxId statement_id = 0;                        // these two are set only for CommitSelection::statement
  uint64_t statement_token = 0;

  // These two cover all commits after the selection's start, whether selected or not.
  absl::flat_hash_set<TxId> undos;
  absl::flat_hash_set<TxId> cancelled;  // each commit that is recorded as undone, wholly or in part, and its undos
  absl::flat_hash_map<TxId, std::vector<TxId>> splits;  // the undos that have reversed a part of a pending commit
};

// `window` is the readable part of the history. Fails with kArgument if the selection's start or a named commit is
// outside it, and with kForbidden for Match::kHidden. The work is charged to the WorkMeter.
Result<SelectedCommits> select_commits(const storage::PageReader& history, const HistoryState& window,
                                       const CommitSelection& selection);

// Whether the transaction's metadata has all these entries.
bool has_metadata(const CommitAuthor& author, const Map& wanted);

// A sentence that names the oldest and the newest commit.
std::string describe_window(const HistoryState& window);
// Fails with kArgument unless `tx` is a commit that the history still retains.
Status check_in_window(const HistoryState& window, int64_t tx);

}  // namespace graft::graph
