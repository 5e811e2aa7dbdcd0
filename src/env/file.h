#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/clock.h"

namespace graft::env {

// Door 4. Offsets and sizes in bytes. Calls block. One writer at a time per file; reads from any thread. Errors:
// ErrorCode::kIo with path, operation and the system's error text.
class File {
 public:
  virtual ~File() = default;
  virtual Status read_at(uint64_t offset, char* out, size_t n) = 0;  // all n bytes or an error
  virtual Status write_at(uint64_t offset, std::string_view bytes) = 0;
  // Durable when it returns (fdatasync). Never retry a failed sync: what was written since the last success is lost.
  virtual Status sync() = 0;
  // Waits until everything written so far has been handed to the disk. Not durable yet, but little is left for the next
  // sync of this file, or of another one on the same disk. An error counts as a sync() error: it is reported only once.
  virtual Status write_back() { return {}; }
  virtual Status truncate(uint64_t size) = 0;
  virtual Result<uint64_t> size() = 0;
  // A read-only view of [0, reserve) at an address that does not move; bytes past the file's size must not be touched.
  // write_at is visible at once. Valid until the File is destroyed.
  virtual Result<const char*> map(uint64_t reserve) = 0;
  // The next four calls concern the system's cache of a mapped file, and act on whole system pages.
  virtual bool is_cached(uint64_t /*offset*/, uint64_t /*n*/) { return true; }
  // For each system page, whether it is cached. Empty: unknown. Takes some milliseconds for a gigabyte.
  virtual std::vector<bool> cached_pages(uint64_t /*offset*/, uint64_t /*n*/) { return {}; }
  virtual void prefetch(uint64_t /*offset*/, uint64_t /*n*/) {}                           // does not wait
  virtual Duration wait_until_cached(uint64_t /*offset*/, uint64_t /*n*/) { return {}; }  // returns the time taken
  // Memory for n bytes that the system may move to this range of the file, whose disk space is taken now. The file's
  // content is undefined. Offset and n are multiples of 64 KiB. A file that is no real one gives plain memory.
  virtual Result<std::shared_ptr<char>> map_scratch(uint64_t /*offset*/, uint64_t n) {
    return std::shared_ptr<char>(new char[n], std::default_delete<char[]>());
  }
  // Returns the range's disk space to the file system, where that can punch holes. Its content is undefined afterwards.
  virtual Status discard(uint64_t /*offset*/, uint64_t /*n*/) { return {}; }
  virtual uint64_t disk_bytes() { return 0; }  // the size of its file system; 0: unknown
};

enum class OpenMode { kMustExist, kCreate, kCreateNew, kRead /* only to be read */ };

class FileSystem {
 public:
  virtual ~FileSystem() = default;
  virtual Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) = 0;
  virtual Result<std::string> read_file(const std::string& path) = 0;
  virtual Result<bool> exists(const std::string& path) = 0;
  virtual Result<std::vector<std::string>> list(const std::string& directory) = 0;  // names, sorted
  // Absolute, without symbolic links, "." or ".."; the path must exist.
  virtual Result<std::string> real_path(const std::string& path) { return path; }
  virtual Status create_directories(const std::string& directory) = 0;
  virtual Status rename(const std::string& from, const std::string& to) = 0;  // atomic; durable after sync_directory
  virtual Status remove(const std::string& path) = 0;
  virtual Status remove_tree(const std::string& path) = 0;
  virtual Status sync_directory(const std::string& directory) = 0;
  // Takes the file's advisory lock until the returned object is destroyed or the process ends; kUnavailable if held.
  virtual Result<std::shared_ptr<void>> lock(const std::string& path) = 0;
};

// Writes path.tmp, syncs it, renames it to path and syncs the directory: after a crash the file has either the old
// content or the new, never a mixture.
Status replace_file(FileSystem& fs, const std::string& path, std::string_view content);

}  // namespace graft::env
