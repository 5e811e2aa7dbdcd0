#pragma once

// The bindings of a multiway join so far, and arithmetic on counts of matches.

#include <cstdint>
#include <vector>

#include "cypher/executor/neighbour_lists.h"
#include "cypher/expression/batch.h"

namespace graft::cypher {

[[noreturn]] void throw_too_many_matches();
inline uint64_t checked_product(uint64_t a, uint64_t b) {
  uint64_t out = 0;
  if (__builtin_mul_overflow(a, b, &out) || out > INT64_MAX) throw_too_many_matches();
  return out;
}
inline uint64_t checked_sum(uint64_t a, uint64_t b) {
  uint64_t out = 0;
  if (__builtin_add_overflow(a, b, &out) || out > INT64_MAX) throw_too_many_matches();
  return out;
}

struct MultiwayBindings {
  std::vector<graph::NodeId> nodes;                  // by slot
  std::vector<graph::RelationshipId> relationships;  // by slot; set only for the slots that are read
  std::vector<Walked> walked;                        // by edge
  Batch* in = nullptr;
  uint32_t row = 0;
  graph::NodeId node(Slot slot) const { return nodes[static_cast<size_t>(slot)]; }
};

}  // namespace graft::cypher
