#pragma once

#include <optional>
#include <string>

#include "sim/cluster.h"

namespace graft::sim {

// Describes the memory or disk space that a member has leaked, if any. Call when all data has been dropped and no
// client is active.
std::optional<std::string> leftover_of(const Machine& machine);

}  // namespace graft::sim
