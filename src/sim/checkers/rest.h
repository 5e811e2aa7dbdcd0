#pragma once

// The law of rest: after the faults have ended and the work is done, a member keeps only the files, pins, reservations
// and memory that it needs.

#include <optional>
#include <string>

#include "sim/cluster.h"

namespace graft::sim {

// Describes the first thing that a serving member keeps without need. Background work holds such things for a moment,
// so the caller asks until a deadline.
std::optional<std::string> surplus_of(const Machine& machine);

}  // namespace graft::sim
