#pragma once

#include <unordered_map>

#include "base/mutex.h"
#include "graph/write/id_allocator.h"

namespace graft::replication {

// A leadership's IdAllocator for each database that is used in it. Thread-safe.
class IdAllocators {
 public:
  // Of the database that `version` is bound to. Any version of the leadership will do: nobody has written to a database
  // that has no allocator yet.
  graph::IdAllocator& of(const storage::VersionRef& version) {
    MutexLock lock(mutex_);
    const auto found = allocators_.find(version.root());
    if (found != allocators_.end()) return found->second;
    return allocators_.try_emplace(version.root(), graph::GraphView(version)).first->second;
  }

 private:
  Mutex mutex_;
  std::unordered_map<graph::DatabaseNo, graph::IdAllocator> allocators_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::replication
