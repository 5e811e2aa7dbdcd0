#pragma once

#include "backup/repository.h"
#include "backup/source.h"

namespace graft::backup {

// Adds a backup of the source's version. Unless `full`, it fetches only the pages that the cluster's newest backup
// lacks (for a new cluster, any other's), and writes no blob that is there already. The caller holds a lease and renews
// it in `progress`, which is also called just before the manifest is written. At worst, an error leaves unused blobs in
// the repository.
Result<Manifest> create_backup(const Source& source, Repository& repository, bool full, const OnProgress& progress);

}  // namespace graft::backup
