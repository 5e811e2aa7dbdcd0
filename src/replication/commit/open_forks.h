#pragma once

#include <limits>
#include <set>

#include "base/mutex.h"
#include "storage/types.h"

namespace graft::replication {

// The versions on which the open transactions of a leadership began. Thread-safe.
class OpenForks {
 public:
  void add(storage::VersionNo base) {
    MutexLock lock(mutex_);
    bases_.insert(base);
  }
  void remove(storage::VersionNo base) {
    MutexLock lock(mutex_);
    bases_.erase(bases_.find(base));
  }
  // The greatest possible number if none is open.
  storage::VersionNo oldest_base() const {
    MutexLock lock(mutex_);
    return bases_.empty() ? std::numeric_limits<storage::VersionNo>::max() : *bases_.begin();
  }

 private:
  mutable Mutex mutex_;
  std::multiset<storage::VersionNo> bases_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::replication
