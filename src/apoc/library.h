#pragma once

// APOC's procedures and functions (apoc.*), with its names, arguments and results.

#include "cypher/procedures/registry.h"

namespace graft::cypher {

void add_apoc_library(ProcedureRegistry& registry);

}  // namespace graft::cypher
