#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "graph/write/mutations.h"

namespace graft::graph {

// The system records cluster/erasure/DATABASE order every member to wipe its files (ADR 0031).
struct Erasure {
  uint64_t time_ms = 0;          // since 1970; strictly increasing across erasures
  std::set<DatabaseNo> holders;  // the snapshots, copies and dropped graphs that may still hold the erased data
};

void order_erasure(GraphMutations& transaction, uint64_t now_ms);    // in the transaction's database
std::map<DatabaseNo, Erasure> last_erasures(const GraphView& view);  // the latest erasure of each database
uint64_t newest_erasure(const GraphView& view);  // the time_ms of the cluster's latest erasure, or 0

}  // namespace graft::graph
