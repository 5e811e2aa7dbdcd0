#pragma once

// A history time that an operator has set is a limit. Only commits drop records, so that members agree (H1), and the
// leader makes such commits for idle databases. Until one arrives, readers leave the expired records out.

#include <cstdint>
#include <optional>

#include "graph/history/history_table.h"

namespace graft::graph {

// The state of the view's history, with the window that may be read at this time.
HistoryState readable_history(const GraphView& view, uint64_t now_us);

// When the oldest record expires. If there is none, no record can expire before the result.
uint64_t next_expiry_us(const storage::PageReader& reader, uint64_t keep_seconds, uint64_t now_us);

}  // namespace graft::graph
