#pragma once

// Finds the commit whose state a database had at a moment.

#include "graph/history/history_table.h"

namespace graft::graph {

// moment: a txId, a zoned datetime, or a duration before now_us. kArgument: it is none of these, or is outside the
// window, whose beginning the error names.
Result<TxId> commit_at(const GraphView& view, const Value& moment, uint64_t now_us);

}  // namespace graft::graph
