#pragma once

#include "cypher/parser/ast.h"
#include "cypher/runtime/effects.h"

namespace graft::cypher {

// Without those of the expressions in it.
Effects effects_of(const Command& command);

}  // namespace graft::cypher
