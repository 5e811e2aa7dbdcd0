#pragma once

#include "cypher/parser/ast.h"
#include "cypher/runtime/effects.h"

namespace graft::cypher {

// The effects of the command itself, excluding the effects of its expressions.
Effects effects_of(const Command& command);

}  // namespace graft::cypher
