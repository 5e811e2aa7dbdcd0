#include "graph/history/time_limit.h"

#include <algorithm>

namespace graft::graph {
namespace {

// At most some 30,000 years, so that sums of times do not overflow.
uint64_t kept_micros(uint64_t keep_seconds) { return std::min<uint64_t>(keep_seconds, 1'000'000'000'000) * 1'000'000; }

}  // namespace

HistoryState readable_history(const GraphView& view, uint64_t now_us) {
  HistoryCursor history(view.reader());
  HistoryState state = history.state();
  const std::optional<uint64_t> seconds = database_of(view).value_or(DatabaseRecord()).options.history.seconds;
  if (!seconds || now_us < state.undo_time_us + kept_micros(*seconds)) return state;
  if (!history.seek_time(now_us - kept_micros(*seconds))) return state;
  if (const TxId held = state.held_after(now_us); history.fragment().tx > held && !history.seek(held)) return state;
  if (const Fragment& expired = history.fragment(); expired.tx > state.base_tx) {
    state.base_tx = expired.tx;
    state.base_time_us = state.since_us = expired.time_us;
  }
  return state;
}

uint64_t next_expiry_us(const storage::PageReader& reader, uint64_t keep_seconds, uint64_t now_us) {
  HistoryCursor history(reader);
  const bool has_record = history.seek_first();
  // A hold may end at any time, so the caller has to look again.
  if (has_record && history.fragment().tx > history.state().held_after(now_us)) return now_us + kept_micros(1);
  return std::max(has_record ? history.fragment().time_us : now_us, history.state().undo_time_us) +
         kept_micros(keep_seconds);
}

}  // namespace graft::graph
