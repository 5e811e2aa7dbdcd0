#pragma once

// DIRECTORY/audit.log and its predecessors audit.1.log (the newest), audit.2.log ... Not spdlog's rotating file: that
// cannot tell when a line is durable, nor a full disk from a failed one. One thread at a time.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "env/file.h"

namespace graft::server {

class AuditFile {
 public:
  struct Options {
    std::string directory;  // created if missing
    uint64_t max_bytes = uint64_t{20} << 20;
    uint32_t max_files = 10;
  };
  AuditFile(env::FileSystem& files, Options options) : files_(files), options_(std::move(options)) {}

  // Appends whole lines: all on success, none on error. A failed call may be retried.
  Status append(std::string_view lines);
  // Durable on success. After an error the lines since the last success may be lost; later ones go to a new file.
  Status sync();

 private:
  Status open();
  Status rotate();
  std::string path(uint32_t number) const;  // 0: the current file

  env::FileSystem& files_;
  const Options options_;
  std::unique_ptr<env::File> file_;  // null: not open
  uint64_t size_ = 0;
  bool damaged_ = false;  // the current file must not be appended to
};

}  // namespace graft::server
