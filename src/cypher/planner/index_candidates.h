#pragma once

#include "cypher/plan/plan.h"

namespace graft::cypher {

// Marks the scans of a finished plan that an index could have replaced, and the operators that then throw their rows
// away (runtime/scan_tallies.h).
void mark_index_candidates(Plan* plan);

}  // namespace graft::cypher
