#pragma once

// The procedures and functions of Graph Data Science (gds.*): ADR 0023.

#include "cypher/procedures/registry.h"

namespace graft::cypher {

// The registry then holds a member's projections and running algorithms.
void add_gds_library(ProcedureRegistry& registry);

}  // namespace graft::cypher
