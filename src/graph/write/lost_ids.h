#pragma once

// A state that is recovered or restored may lack later commits, whose ids applications still hold. These functions move
// the counters past such ids (ADR 0003). A counter stops at its limit, where further creations are refused as usual.

#include "graph/write/mutations.h"
#include "storage/store.h"

namespace graft::graph {

// Skips kIdGap node ids and as many relationship ids in every database, also in dropped ones.
void skip_lost_entity_ids(storage::Fork& fork);
// An element id contains its database's number.
void skip_lost_database_numbers(GraphMutations& transaction);

}  // namespace graft::graph
