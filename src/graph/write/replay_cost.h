#pragma once

// The size of a write, measured as the estimated time to replay it. The weights are upper bounds for a busy machine,
// about ten times the cost on an idle machine.

#include <chrono>
#include <cstdint>

namespace graft::graph {

using ReplayCost = std::chrono::duration<uint64_t, std::nano>;

// An entity, a property, a label or an index entry that is added or removed.
inline constexpr ReplayCost kCostOfChange{10'000};
// One update of the relationship counts. A relationship needs one for each label of its nodes, possibly thousands.
inline constexpr ReplayCost kCostOfCount{200};
// One byte of the change set, or of an overwritten long value. Such an overwrite is short to encode but slow to apply.
inline constexpr ReplayCost kCostOfByte{200};
// A byte that is added to a full-text index, or removed from it.
inline constexpr ReplayCost kCostOfTextByte{4'000};

}  // namespace graft::graph
