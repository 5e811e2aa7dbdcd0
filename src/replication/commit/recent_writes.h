#pragma once

#include <deque>
#include <memory>
#include <unordered_map>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/memory/memory_pool.h"
#include "graph/read/read_set.h"
#include "replication/commit/open_forks.h"
#include "storage/types.h"

namespace graft::replication {

// Recent write sets, against which the read sets of committing transactions are validated. One per leadership.
// Only the lane adds to it; any thread may validate.
class RecentWrites {
 public:
  static constexpr env::Duration kAlwaysKept = std::chrono::seconds(5);  // for forks that are about to begin
  static constexpr size_t kMaxCommits = 200'000;

  // forks: outlives this. pool: the oldest go beyond its limit; may be null.
  RecentWrites(storage::VersionNo since, const OpenForks& forks, std::shared_ptr<env::MemoryPool> pool = nullptr)
      : forks_(forks), since_(since), pool_(std::move(pool)) {}

  // Adds a commit of the current batch.
  void add(graph::WriteSet write_set, graph::DatabaseNo database = 0) {
    MutexLock lock(mutex_);
    batch_.push_back({database, std::move(write_set)});
  }
  void drop_batch() {
    MutexLock lock(mutex_);
    batch_.clear();
  }
  void seal_batch(storage::VersionNo version, env::Duration now);
  void forget_unneeded(env::Duration now);  // frees the write sets that no transaction can conflict with any more

  // kConflict: something in the read set, read from version `base`, has been written since. Databases share
  // only the system records.
  Status validate(const graph::ReadSet& read_set, storage::VersionNo base, graph::DatabaseNo database = 0) const;
  // Whether the commits since `base` take over half of the room for write sets.
  bool forgets_soon(storage::VersionNo base) const;
  // Adds the writes to a database after a version to *all. Returns the version to continue with.
  storage::VersionNo collect(storage::VersionNo after, graph::DatabaseNo database, graph::WriteSet* all) const;

 private:
  struct Commit {
    graph::DatabaseNo database;
    graph::WriteSet write_set;
  };
  struct Sealed {
    storage::VersionNo version;
    env::Duration at;
    Commit commit;
  };
  void forget_locked(env::Duration now, uint64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const OpenForks& forks_;
  // All writes after these versions are here: to a database (absent: since_), and to the system records.
  const storage::VersionNo since_;
  const std::shared_ptr<env::MemoryPool> pool_;
  mutable Mutex mutex_;
  std::unordered_map<graph::DatabaseNo, storage::VersionNo> floors_ ABSL_GUARDED_BY(mutex_);
  storage::VersionNo records_floor_ ABSL_GUARDED_BY(mutex_) = 0;
  std::deque<Sealed> sealed_ ABSL_GUARDED_BY(mutex_);
  env::MemoryShare memory_ ABSL_GUARDED_BY(mutex_){pool_.get()};  // of sealed_
  std::vector<Commit> batch_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::replication
