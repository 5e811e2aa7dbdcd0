#pragma once

// The files in a data directory that may hold deleted values, apart from the store and the log.

#include <string>

#include "env/file.h"
#include "storage/store.h"

namespace graft::replication {

// Durably removes the folders that the server itself has set aside, and the files of vector indexes that `version` does
// not have. The folders before-recovery-N stay, because they are the operator's way back from a recovery.
Status remove_leftover_files(env::FileSystem& fs, const std::string& directory, const storage::VersionRef& version);

// The names of all folders with former stores and logs, separated by commas.
Result<std::string> list_leftover_folders(env::FileSystem& fs, const std::string& directory);

}  // namespace graft::replication
