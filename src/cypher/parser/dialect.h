#pragma once

#include <cstdint>

namespace graft::cypher {

// Selects the semantics where TuGraph differs from standard Cypher (docs/migrate/from-tugraph.md). The dialect affects
// which changes a statement makes, never how they are applied, so members with different dialects hold the same graph.
enum class Dialect : uint8_t { kCypher, kTuGraph };

}  // namespace graft::cypher
