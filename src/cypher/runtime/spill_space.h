#pragma once

// Manages the temporary files to which statements and transactions spill, and enforces the limits on their size.

#include <absl/functional/function_ref.h>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "base/result.h"
#include "env/disk_space.h"
#include "env/file.h"
#include "env/memory/scratch_memory.h"
#include "env/task_runner.h"

namespace graft::cypher {

struct ExecutionOptions;

// Thread-safe if the file system is. As in MemoryPool, databases that use little space may exceed the limit slightly.
class SpillSpace {
 public:
  struct Options {
    std::string directory;              // made when it is first needed
    uint64_t limit_bytes = UINT64_MAX;  // the limit on the total size of all spill files
    uint32_t test_rows = 0;             // for tests: if not 0, operators spill after this many rows
    env::DiskMeter* disk = nullptr;     // null: only a failed write shows that the disk is full
    // Closes deleted files in the background, since that is slow for large files. If null, ~File() closes them.
    env::TaskRunner* closer = nullptr;
  };
  SpillSpace(env::FileSystem& files, Options options) : files_(files), options_(std::move(options)) {}

  void remove_leftovers();  // deletes the files of a crashed process; call before the first statement

  uint32_t test_rows() const { return options_.test_rows; }
  uint64_t used_bytes() const { return used_.load(std::memory_order_relaxed); }
  uint64_t written_bytes() const { return written_.load(std::memory_order_relaxed); }  // the cumulative total

  struct Owner {
    std::string database;
    uint64_t transaction = 0;  // as in SHOW TRANSACTIONS
    bool shares = false;  // the database has limits, and may use at most half of the space that other databases leave
  };
  env::ScratchMemory::Source scratch_for(Owner owner);

  // If other files fill the disk, must_give_way() returns true for each transaction that has temporary files, and the
  // server ends those transactions. Call measure_disk() periodically.
  void measure_disk();
  bool must_give_way(uint64_t transaction);

  // A temporary file, created by the first append and deleted by the destructor. Never fsynced.
  class File {
   public:
    File(SpillSpace& space, Owner owner) : space_(space), owner_(std::move(owner)) {}
    ~File();
    File(const File&) = delete;
    File& operator=(const File&) = delete;

    uint64_t size() const { return size_; }
    // Fails with kQueryMemory at the size limit or if the disk is nearly full. After an error, only destroy the File.
    Status append(std::string_view bytes);
    Result<std::shared_ptr<char>> append_scratch(uint64_t bytes);  // see env::File::map_scratch; errors as above
    Status read_at(uint64_t offset, char* out, size_t n) const { return file_->read_at(offset, out, n); }

   private:
    Status create();
    // `fill` writes the new bytes at the given offset. `what` (the spilled data) and `remedy` are for error messages.
    Status grow(uint64_t bytes, std::string_view what, std::string_view remedy,
                absl::FunctionRef<Status(uint64_t)> fill);

    SpillSpace& space_;
    const Owner owner_;
    std::string path_;
    std::unique_ptr<env::File> file_;
    uint64_t size_ = 0;
  };

 private:
  uint64_t charge(const Owner& owner, uint64_t bytes);  // returns the database's new total
  void release(const Owner& owner, uint64_t bytes);
  // Whether writing `bytes` would leave at least eighths/8 of the usual free-space margin.
  bool disk_has_room(uint64_t bytes, uint64_t eighths) const;

  env::FileSystem& files_;
  const Options options_;
  std::atomic<uint64_t> used_{0}, written_{0}, names_{0};
  Mutex mutex_;
  std::map<std::string, uint64_t> used_by_ ABSL_GUARDED_BY(mutex_);  // bytes in use, by database
  std::map<uint64_t, uint64_t> used_by_transaction_ ABSL_GUARDED_BY(mutex_);
  std::atomic<bool> disk_is_short_{false};
};

SpillSpace::Owner spill_owner(const ExecutionOptions& options);

}  // namespace graft::cypher
