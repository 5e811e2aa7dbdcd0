#pragma once

#include "backup/repository.h"
#include "backup/source.h"
#include "env/task_runner.h"

namespace graft::backup {

// Adds a backup of the source's version. Unless `full`, it fetches only the pages that the cluster's newest backup
// lacks (for a new cluster, any other's), and writes no blob that is there already. The caller holds a lease and renews
// it in `progress`, which is also called just before the manifest is written. At worst, an error leaves unused blobs in
// the repository. With `fetcher`, that thread asks the source for the next pages while the last pages are stored.
Result<Manifest> create_backup(const Source& source, Repository& repository, bool full, const OnProgress& progress,
                               env::TaskRunner* fetcher = nullptr);

}  // namespace graft::backup
