#pragma once

// The one measure of a write's size: how long replaying it may take. The weights are upper bounds for a busy machine,
// about ten times what an idle one needs.

#include <chrono>
#include <cstdint>

namespace graft::graph {

using ReplayCost = std::chrono::duration<uint64_t, std::nano>;

// An entity, a property, a label or an index entry that is added or removed.
inline constexpr ReplayCost kCostOfChange{10'000};
// A relationship is counted once for each label of its nodes, and those can be thousands.
inline constexpr ReplayCost kCostOfCount{200};
// A byte of the change set, or of a long value that is overwritten: that takes few bytes to say, but long to do.
inline constexpr ReplayCost kCostOfByte{200};
// A byte that is added to a full-text index, or removed from it.
inline constexpr ReplayCost kCostOfTextByte{4'000};

}  // namespace graft::graph
