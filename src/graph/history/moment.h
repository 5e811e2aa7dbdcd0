#pragma once

// Resolves a point in time to the last commit at or before that time.

#include "graph/history/history_table.h"

namespace graft::graph {

// `moment` is a txId, a zoned datetime, or a negative duration relative to now_us. Fails with kArgument for any other
// value, or for a moment outside the history window.
Result<TxId> commit_at(const GraphView& view, const Value& moment, uint64_t now_us);

}  // namespace graft::graph
