#pragma once

// Implements `lgraph_backup list`.

#include <string>
#include <vector>

#include "backup/archive.h"

namespace graft::tools {

// Prints the cluster's backups and the moments that can be restored. Returns warnings about damaged files and gaps. If
// `database` is not empty, prints only the backups that contain that database, with that database's counts.
std::vector<std::string> print_backups(backup::Repository& repository, const backup::ClusterFiles& files,
                                       const std::string& database, bool as_json);

}  // namespace graft::tools
