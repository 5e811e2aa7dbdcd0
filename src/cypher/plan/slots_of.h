#pragma once

#include <algorithm>

#include "cypher/expression/mentions.h"

namespace graft::cypher {

// Slot numbers grow along the text, so most unbound slots are above all bound ones.
inline bool all_bound(const SlotSet& slots, const SlotSet& bound) {
  if (slots.empty()) return true;
  if (bound.empty() || *slots.rbegin() > *bound.rbegin()) return false;
  return std::all_of(slots.begin(), slots.end(), [&](Slot slot) { return bound.contains(slot); });
}

}  // namespace graft::cypher
