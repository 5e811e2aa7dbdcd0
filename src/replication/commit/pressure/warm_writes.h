#pragma once

#include <cstdint>
#include <unordered_map>

#include "base/mutex.h"
#include "env/disk_use.h"
#include "graph/value/ids.h"

namespace graft::replication {

// Counts, for each database, the writes since a write last had to wait for the disk. Any role.
class WarmWrites {
 public:
  // Counts one more write, up to `enough`. Returns whether the count had reached that number.
  bool count(graph::DatabaseNo database, uint32_t enough) {
    const MutexLock lock(mutex_);
    uint32_t& writes = writes_[database];
    if (writes >= enough) return true;
    ++writes;
    return false;
  }

  // Resets the database's count if this thread has a page fault during the object's lifetime.
  class FaultWatch {
   public:
    FaultWatch(WarmWrites& owner, graph::DatabaseNo database) : owner_(owner), database_(database) {}
    ~FaultWatch() {
      if (env::thread_page_faults() == faults_before_) return;
      const MutexLock lock(owner_.mutex_);
      owner_.writes_.erase(database_);
    }
    FaultWatch(const FaultWatch&) = delete;
    FaultWatch& operator=(const FaultWatch&) = delete;

   private:
    WarmWrites& owner_;
    const graph::DatabaseNo database_;
    const int64_t faults_before_ = env::thread_page_faults();
  };

 private:
  Mutex mutex_;
  std::unordered_map<graph::DatabaseNo, uint32_t> writes_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::replication
