#pragma once

// Reads a file once from front to back, so that it is in the page cache for later random reads.

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "env/file.h"

namespace graft::env {

// Runs on a single background thread: each step blocks on disk I/O.
class FileLoader {
 public:
  static constexpr uint64_t kPieceBytes = 2 << 20;  // bounds the delay for other reads

  // available: bytes of memory that the page cache could use now, including what this loader has already read.
  FileLoader(std::unique_ptr<File> file, std::function<uint64_t()> available)
      : file_(std::move(file)), available_(std::move(available)) {}

  // Reads the next piece. Returns false at the end of the file, when memory is short, or when the disk fails.
  bool step();
  uint64_t loaded() const { return loaded_; }

 private:
  const std::unique_ptr<File> file_;
  const std::function<uint64_t()> available_;
  std::vector<char> piece_;
  uint64_t loaded_ = 0;
};

}  // namespace graft::env
