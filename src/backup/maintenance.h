#pragma once

#include <string>
#include <vector>

#include "backup/archive.h"

namespace graft::backup {

// Removes all but the newest `keep` backups of the cluster, then the blobs and the log that no backup needs. Backups of
// other clusters stay: a server that was started empty by mistake must not push out the backups of the lost data.
// Returns the number of backups removed. kConflict: another process is writing. Nothing is removed if the manifest of a
// kept backup cannot be read.
Result<size_t> prune(Repository& repository, const std::string& cluster, size_t keep, const env::Clock& clock,
                     env::Random& random, const OnProgress& progress);

// Reads every page of the cluster's backups and its whole archived log. Returns a line for each problem.
//
// Takes no lease, so that it neither writes nor holds up retention. Instead, a problem counts only if the repository
// still has the affected backup or segment afterwards. Backups that were pruned meanwhile are taken out of *files.
Result<std::vector<std::string>> verify(Repository& repository, ClusterFiles* files, const OnProgress& progress);

}  // namespace graft::backup
