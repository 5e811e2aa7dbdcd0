#pragma once

// The first and the last step of an erasure's rewrite (ADR 0031). An erasure is `confirmed` if its caller states that
// the values which related databases have erased are deleted in this database too.

#include <cstdint>

#include "graph/erasure/erasure_records.h"
#include "graph/write/transaction.h"

namespace graft::graph {

// Describes an erasure of the values that were removed up to `source`. May read the database's whole history.
Erasure plan_erasure(const GraphView& source, bool confirmed, uint64_t now_ms);

// Call in the commit that makes that exchange. Erases the history, and orders all members to wipe their files.
Status order_erasure(GraphTransaction& transaction, const GraphView& source, Erasure planned, bool confirmed,
                     uint64_t now_ms);

}  // namespace graft::graph
