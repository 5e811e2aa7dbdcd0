#pragma once

// Finds the writes that can be repaired at their commit (ADR 0017): those that do the same whether their leading scan
// returns its entities in one run or in two.

#include "cypher/plan/plan.h"

namespace graft::cypher {

// Sets Plan::repairable_scan and Plan::returns_counts. Call it when the barriers are in place.
void find_repairable_scan(Plan* plan);

}  // namespace graft::cypher
