#pragma once

#include "base/result.h"
#include "storage/store.h"

namespace graft::storage {

// Checks that every extent of the version's store is reachable or free, and never both. For tests: it looks at all map
// nodes, and no other thread may use the store meanwhile. A damaged store passes.
Status check_extents(const VersionRef& version);

}  // namespace graft::storage
