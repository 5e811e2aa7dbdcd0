#include "graph/history/batch_origins.h"

#include <algorithm>
#include <utility>

#include "graph/history/commit_header.h"

namespace graft::graph {

Result<RecordedCommit> read_commit(HistoryCursor& history, TxId tx) {
  CommitSummary summary;
  if (!history.seek(tx) || !open_fragment(history.fragment(), &summary)) return damaged_history();
  RecordOrigin origin = decode_origin(summary.origin, 0);
  return RecordedCommit{std::move(origin.author), summary.events(), !summary.schema_changes.empty(), origin.is_undo};
}

Result<BatchOrigin> BatchOrigins::begin_batch(const storage::PageReader& version) {
  if (origin_.first_tx != 0) return origin_;
  HistoryCursor history(version);
  const HistoryState& state = history.state();
  const TxId searched_tx = std::exchange(searched_tx_, state.last_tx);
  if (!std::exchange(has_changes_, false)) return origin_;
  for (TxId tx = std::max(searched_tx, state.base_tx) + 1; tx <= state.last_tx; ++tx) {
    GRAFT_TRY_ASSIGN(const RecordedCommit commit, read_commit(history, tx));
    if (commit.author.batch.token != origin_.token) continue;
    origin_.first_tx = tx;
    return origin_;
  }
  // The first batch may have left the window already. A later batch must not pass for the first.
  if (state.base_tx > searched_tx) origin_ = {};
  return origin_;
}

}  // namespace graft::graph
