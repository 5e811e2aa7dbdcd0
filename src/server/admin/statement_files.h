#pragma once

#include <memory>
#include <string>

#include "env/file.h"
#include "server/config/config.h"

namespace graft::server {

// Returns the file system through which statements use `folder`, which is the import or export directory. Calls fail
// with kForbidden for the server's own data, logs, keys, backups and configuration, wherever those lie and whichever
// symbolic links lead there. Thread-safe. `files` must outlive the result. This function itself does no I/O.
std::unique_ptr<env::FileSystem> files_for_statements(env::FileSystem& files, const Config& config, std::string folder);

}  // namespace graft::server
