#pragma once

// `lgraph_backup list`.

#include <string>
#include <vector>

#include "backup/archive.h"

namespace graft::tools {

// Prints the cluster's backups and the moments that can be restored. Returns warnings: damaged files and gaps.
// database: only the backups that have it, with its counts; empty: all.
std::vector<std::string> print_backups(backup::Repository& repository, const backup::ClusterFiles& files,
                                       const std::string& database, bool as_json);

}  // namespace graft::tools
