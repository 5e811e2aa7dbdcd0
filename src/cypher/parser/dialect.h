#pragma once

#include <cstdint>

namespace graft::cypher {

// Whose meaning a statement has where TuGraph contradicts Cypher (docs/from-tugraph.md). It decides only which changes
// a statement makes, never how they are applied: members with different dialects hold the same graph.
enum class Dialect : uint8_t { kCypher, kTuGraph };

}  // namespace graft::cypher
