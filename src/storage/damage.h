#pragma once

#include "storage/store.h"

namespace graft::storage {

// Whether the version's page file has failed, in which case any page may have been read as absent. The pin of such a
// version also counts as cancelled.
bool is_damaged(const VersionRef& version);

}  // namespace graft::storage
