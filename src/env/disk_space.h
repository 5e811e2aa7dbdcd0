#pragma once

// Free disk space, file identity, and the error that the file door returns for a full disk.

#include <cstdint>
#include <string>

#include "base/result.h"

namespace graft::env {

// The error code of File and FileSystem calls that fail for lack of disk space; sync never returns it. Some of the
// bytes may have been written; the same call may be retried.
inline constexpr ErrorCode kNoRoom = ErrorCode::kUnavailable;
inline bool lacks_room(const Status& status) { return !status.ok() && status.error().code == kNoRoom; }

struct DiskSpace {    // bytes
  uint64_t free = 0;  // available to this process
  uint64_t total = 0;
};

class DiskMeter {
 public:
  virtual ~DiskMeter() = default;
  virtual Result<DiskSpace> space(const std::string& path) = 0;  // of the disk that holds path, which must exist
  // An id that distinguishes a file from its copies. It survives renaming the file and attaching its disk to another
  // machine. Empty: not supported by this file system.
  virtual Result<std::string> file_identity(const std::string& /*path*/) { return std::string(); }
};

}  // namespace graft::env
