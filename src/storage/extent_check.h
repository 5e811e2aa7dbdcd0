#pragma once

#include "base/result.h"
#include "storage/store.h"

namespace graft::storage {

// Checks that every extent of the version's store is reachable or free, and never both. For tests: it looks at all map
// nodes, and no other thread may use the store meanwhile. A damaged store passes.
Status check_extents(const VersionRef& version);
// For tests too: StoreStats::pins of the version's store, which counts this version.
uint64_t count_pinned_versions(const VersionRef& version);

}  // namespace graft::storage
