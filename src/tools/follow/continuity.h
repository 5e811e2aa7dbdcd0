#pragma once

#include "tools/follow/position.h"
#include "tools/follow/source.h"

namespace graft::tools::follow {

// Fails with a gap unless the slot continues exactly where the graph ends.
Status check_continuity(Source& source, const Position& position);

}  // namespace graft::tools::follow
