#pragma once

#include "backup/repository.h"
#include "backup/source.h"

namespace graft::backup {

// Adds a backup of the source's version. Unless `full`, it fetches only the pages that the repository's newest backup
// lacks, whichever member or cluster that came from. The caller holds a lease and renews it in `progress`, which is
// also called just before the manifest is written. At worst, an error leaves unused blobs in the repository.
Result<Manifest> create_backup(const Source& source, Repository& repository, bool full, const OnProgress& progress);

}  // namespace graft::backup
