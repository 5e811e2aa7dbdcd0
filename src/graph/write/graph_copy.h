#pragma once

// Copies a graph into an empty database, with its ids, in many short transactions: names, schema, nodes, relationships.

#include <cstdint>

#include "graph/write/transaction.h"

namespace graft::graph {

struct CopyPosition {
  enum class Phase : uint8_t { kLabels, kTypes, kKeys, kSchema, kNodes, kRelationships, kDone };
  Phase phase = Phase::kLabels;
  uint64_t next = 0;  // token or entity
};

// Copies the next few hundred entities, and returns where to continue. source: the same in all steps, unrestricted.
// Errors: those of the changes, as for data that violates a constraint which the source was still validating.
Result<CopyPosition> copy_step(const GraphView& source, CopyPosition from, GraphTransaction& target);

}  // namespace graft::graph
