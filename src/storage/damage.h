#pragma once

#include "storage/store.h"

namespace graft::storage {

// Whether the version's page file has failed, so that any of its pages may have read as absent. Then it is cancelled.
bool is_damaged(const VersionRef& version);

}  // namespace graft::storage
