#pragma once

// Finds the batches of one statement in the history, by the BatchOrigin that each batch records.

#include <cstdint>

#include "base/result.h"
#include "graph/history/history_table.h"

namespace graft::graph {

struct RecordedCommit {
  CommitAuthor author;
  uint64_t events = 0;
  bool changed_schema = false;
  bool is_undo = false;  // see RecordOrigin
};
// Reads commit `tx`, which must be in the window.
Result<RecordedCommit> read_commit(HistoryCursor& history, TxId tx);

// Gives each batch of a running statement its origin. A commit gets its txId only on the lane, so the statement learns
// the txId of its first batch from the history.
class BatchOrigins {
 public:
  explicit BatchOrigins(uint64_t token) : origin_{.token = token} {}

  // Returns the origin of a batch that begins on a version with all earlier batches of the statement.
  Result<BatchOrigin> begin_batch(const storage::PageReader& version);
  void note_changes() { has_changes_ = true; }  // a batch with changes is about to commit

 private:
  BatchOrigin origin_;
  bool has_changes_ = false;  // since the last begin_batch()
  TxId searched_tx_ = 0;      // the first batch is later than this commit
};

}  // namespace graft::graph
