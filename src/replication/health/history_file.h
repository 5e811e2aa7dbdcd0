#pragma once

#include <string>
#include <utility>

#include "base/mutex.h"
#include "env/file.h"
#include "env/role_handle.h"

namespace graft::replication {

// Keeps the history, or the quarantine, across restarts. The file is never synced and its errors are only traced: the
// other members still have anything lost to a power failure or a full disk.
class HistoryFile {
 public:
  HistoryFile(env::FileSystem& fs, std::string path, env::RoleHandle background)
      : fs_(fs), path_(std::move(path)), background_(std::move(background)) {}

  std::string load() const;  // at the start; waits for the disk. Empty: the file is missing or unreadable
  // Any role; never waits. While the disk is busy, only the newest content is kept.
  void store(std::string bytes);

 private:
  Status write_pending();

  env::FileSystem& fs_;
  const std::string path_;
  env::RoleHandle background_;
  Mutex mutex_;
  std::string pending_ ABSL_GUARDED_BY(mutex_);  // not empty: a write is posted
};

}  // namespace graft::replication
