#pragma once

#include <cstdint>

namespace graft::cypher {

// Selects the semantics where TuGraph differs from standard Cypher (docs/migrate/from-tugraph.md). The dialect affects
// which changes a statement makes, never how they are applied, so members with different dialects hold the same graph.
// kUnset is Cypher too, but refuses a statement on a typed label whose other meaning would go unnoticed.
enum class Dialect : uint8_t { kCypher, kTuGraph, kUnset };

}  // namespace graft::cypher
