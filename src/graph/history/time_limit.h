#pragma once

// Enforces the history retention time that an operator has set. Only commits drop records, so that all members agree
// (H1 in history_table.h), and the leader makes such commits for idle databases. Until then, readers skip the expired
// records.

#include <cstdint>
#include <optional>

#include "graph/history/history_table.h"

namespace graft::graph {

// Returns the view's HistoryState, with the window narrowed to the records that have not expired at now_us.
HistoryState readable_history(const GraphView& view, uint64_t now_us);

// The time at which the oldest record expires. For an empty history, the time at which a record written now would.
uint64_t next_expiry_us(const storage::PageReader& reader, uint64_t keep_seconds, uint64_t now_us);

}  // namespace graft::graph
