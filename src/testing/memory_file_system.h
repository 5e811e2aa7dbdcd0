#pragma once

// An in-memory file system for tests, with the faults of real disks: a crash may lose any part of what was not synced,
// in any order; a write may be torn; any call may be the last one before the crash. Not thread-safe, except for reads
// of different files and of a file's map.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "env/file.h"
#include "testing/model_page_cache.h"

namespace graft {

class MemoryFileSystem : public env::FileSystem {
 public:
  static constexpr uint64_t kNever = ~uint64_t{0};

  // sector_bytes: the unit that a crash keeps or loses atomically. max_file_bytes: the maximum file size.
  explicit MemoryFileSystem(uint64_t sector_bytes = 512, uint64_t max_file_bytes = uint64_t{1} << 30)
      : sector_bytes_(sector_bytes), max_file_bytes_(max_file_bytes) {}

  // After n more mutating calls (write, sync, truncate, rename, remove, create), all further ones fail. kNever turns
  // this off.
  void crash_after(uint64_t n) {
    calls_left_ = n;
    crashed_ = false;
  }
  bool crashed() const { return crashed_; }
  // Files may still grow by this many bytes; a write that does not fit is done in part and fails with env::kNoRoom.
  void set_room(uint64_t bytes) { room_ = bytes; }
  uint64_t changing_calls() const { return calls_; }
  // Simulates a restart after power loss: each sector written since the last sync has its old or its new content, at
  // random. Ends the crash. No file may be open.
  void restart(std::mt19937_64& rng);

  // Gives a file this content, durably.
  void put(const std::string& path, std::string_view bytes);
  // Corrupts one byte of a file in place.
  void flip_byte(const std::string& path, uint64_t offset);
  uint64_t file_size(const std::string& path) const;

  Result<std::unique_ptr<env::File>> open(const std::string& path, env::OpenMode mode) override;
  Result<std::string> read_file(const std::string& path) override;
  Result<bool> exists(const std::string& path) override;
  Result<std::vector<std::string>> list(const std::string& directory) override;
  Status create_directories(const std::string& directory) override;
  Status rename(const std::string& from, const std::string& to) override;
  Status remove(const std::string& path) override;
  Status remove_tree(const std::string& path) override;
  Status sync_directory(const std::string& directory) override;
  Result<std::shared_ptr<void>> lock(const std::string& path) override;

  struct Content;  // of one file

  env::ModelPageCache page_cache;
  std::function<void(uint64_t offset, uint64_t bytes)> on_write;  // may be null

 private:
  friend class MemoryFile;
  Status changing(const char* what, const std::string& path);

  const uint64_t sector_bytes_, max_file_bytes_;
  std::map<std::string, std::shared_ptr<Content>> files_;
  std::map<std::string, std::shared_ptr<Content>> durable_names_;
  uint64_t calls_ = 0;
  uint64_t calls_left_ = kNever;
  bool crashed_ = false;
  uint64_t room_ = ~uint64_t{0};
};

}  // namespace graft
