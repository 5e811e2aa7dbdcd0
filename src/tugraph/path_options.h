#pragma once

// The configuration of algo.shortestPath and algo.allShortestPaths: {maxHops, direction, relationshipQuery}.

#include "cypher/parser/arena.h"
#include "cypher/parser/dialect.h"
#include "cypher/paths/search_pattern.h"

namespace graft::cypher {

// Builds the path segment that `config` describes. The segment's conditions are allocated in `arena`, and read the
// relationship from the local slot `relationship`. Throws kArgument; in TuGraph's dialect unknown keys are ignored.
PathSegment configured_segment(const graph::Value& config, Dialect dialect, Slot relationship, Arena* arena);

}  // namespace graft::cypher
