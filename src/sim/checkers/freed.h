#pragma once

#include <optional>
#include <string>

#include "sim/cluster.h"

namespace graft::sim {

// What a member still holds in memory or on its disk, although all data has been dropped and no client works.
std::optional<std::string> leftover_of(const Machine& machine);

}  // namespace graft::sim
