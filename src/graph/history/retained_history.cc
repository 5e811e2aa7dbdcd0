#include "graph/history/retained_history.h"

#include <algorithm>

namespace graft::graph {

bool RetainedHistory::extend(const GraphView& later) {
  const HistoryState state = read_history_state(later.reader());
  if (state.base_tx > last_tx() || state.base_tx == state.last_tx || state.last_tx < last_tx()) return false;
  if (versions_.size() > 1 && state.base_tx <= read_history_state(versions_.end()[-2].reader()).last_tx)
    versions_.pop_back();
  versions_.push_back(later);
  return true;
}

Status RetainedHistory::for_each_event(TxId after, TxId last,
                                       absl::FunctionRef<Status(const EncodedEvent&, TxId)> visit) const {
  for (const GraphView& version : versions_) {
    const TxId end = std::min(last, read_history_state(version.reader()).last_tx);
    GRAFT_TRY(for_each_recorded_event(version.reader(), after, end, visit));
    after = std::max(after, end);
  }
  return {};
}

}  // namespace graft::graph
