#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "graph/write/mutations.h"

namespace graft::graph {

// The system records cluster/erasure/DATABASE order every member to wipe its files (ADR 0031).
struct Erasure {
  uint64_t time_ms = 0;          // since 1970, and later than that of all earlier erasures
  std::set<DatabaseNo> holders;  // the roots of the snapshots, copies and dropped states that the database had then
};

void order_erasure(GraphMutations& transaction, uint64_t now_ms);    // in the transaction's database
std::map<DatabaseNo, Erasure> last_erasures(const GraphView& view);  // of each database that has had one
uint64_t newest_erasure(const GraphView& view);                      // its time; 0: there is none

}  // namespace graft::graph
