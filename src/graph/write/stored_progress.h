#pragma once

// The progress of a trigger or job. Progress changes with each run, so it is kept outside the catalog, whose changes
// invalidate all plans. It is a permanent receipt, and so commits together with the run's effects (ADR 0033).

#include <string>
#include <vector>

#include "graph/catalog/stored_statement.h"
#include "graph/pages/receipt_table.h"
#include "graph/write/mutations.h"

namespace graft::graph {

struct StoredProgress {
  uint64_t incarnation = 0;  // see database_incarnation(). The statement is paused in any other incarnation
  uint64_t due_ms = 0;       // of a job's next run, since 1970
  bool done = false;         // the job runs no more
  std::string cursor;        // StreamCursor::text() of the last event that the trigger has processed
  std::string error;         // of the last run; empty if that run succeeded

  // Releases that do not know the following fields ignore them.
  struct Pause {  // the commits between a user's stop and start of a trigger
    static constexpr uint64_t kOpen = UINT64_MAX;
    uint64_t after_tx = 0, last_tx = kOpen;
    bool operator==(const Pause&) const = default;
  };
  std::vector<Pause> pauses = {};  // those that the cursor has not passed, oldest first
  bool in_batches = false;         // a run that commits in batches has begun, and its end is not recorded
  // The fields below are set when a trigger's graph is separated from its history (kept_backlog.h).
  struct Kept {
    uint64_t pieces = 0, commits = 0;  // the stored pieces, and the commits that the trigger has yet to process
    uint64_t offset = 0, events = 0;   // the place of the next commit, and how many of its events are processed
    bool operator==(const Kept&) const = default;
  };
  Kept kept = {};
  uint64_t lost_commits = 0;  // the trigger cannot resume until a user gives them up
  std::optional<uint64_t> separated_at =
      std::nullopt;  // the commit of the graph's new history that stands for `cursor`
  struct Run {
    uint64_t ended_ms = 0;  // since 1970; 0 if the job has not run
    bool failed = false;
    bool operator==(const Run&) const = default;
  };
  Run last_run = {};  // of a job

  bool skips(uint64_t tx) const;
  uint64_t commits_between(uint64_t after_tx, uint64_t last_tx) const;  // without those that it skips
  bool operator==(const StoredProgress&) const = default;
};

// Differs between a database and its copies, and changes when the database is undropped. Never 0.
uint64_t database_incarnation(const GraphView& view);

ReceiptId progress_id(const StoredStatement& statement);
std::string encode_progress(const StoredProgress& progress);
StoredProgress decode_progress(const std::optional<Receipt>& receipt);
// Missing progress reads as StoredProgress{}, which is paused. Only the second form records the read.
StoredProgress read_progress(const GraphView& view, const StoredStatement& statement);
StoredProgress read_progress(const GraphMutations& transaction, const StoredStatement& statement);
Status write_progress(GraphMutations& transaction, const StoredStatement& statement, const StoredProgress& progress);

// Whether the statement has background work to do, now or later.
bool is_scheduled(const GraphView& view, const StoredStatement& statement, const StoredProgress& progress);

// Returns 0 if the job is due. After the clocks have been set back, a job with an interval waits at most twice that
// interval. A job with a schedule waits for its time, because the earlier times have had their runs.
uint64_t time_until_due_ms(const StoredStatement& job, const StoredProgress& progress, uint64_t now_ms);

// For a restore, so that no job changes old data before a user could inspect that data.
// With `ends_history`, the history begins anew after this transaction.
Status pause_background_statements(GraphMutations& transaction, bool ends_history = false);
bool has_background_statements(const CatalogData& catalog);

// Fails with kConflict if a trigger still needs a commit up to `tx`, so that the history must keep that commit.
Status check_triggers_caught_up(const GraphView& view, uint64_t tx);

// For an erasure. Replaces the error message in a permanent receipt, because the message may quote a deleted value.
void erase_progress_error(Receipt* receipt);
// For an erasure. Returns a finished job without its text and parameters, and any other statement unchanged.
StoredStatementPtr erase_finished_job(const GraphView& view, const StoredStatementPtr& statement);

}  // namespace graft::graph
