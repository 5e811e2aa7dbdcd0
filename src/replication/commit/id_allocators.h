#pragma once

#include <unordered_map>

#include "base/mutex.h"
#include "graph/write/id_allocator.h"

namespace graft::replication {

// A leadership's IdAllocator for each database that is used in it. Thread-safe.
class IdAllocators {
 public:
  // Of the database that `version` is bound to. Any version of the leadership will do: nobody has written to a database
  // that has no allocator yet. But a copy gets its graph at once, and earlier versions show it as empty.
  graph::IdAllocator& of(const storage::VersionRef& version) {
    MutexLock lock(mutex_);
    auto found = allocators_.find(version.root());
    if (found == allocators_.end()) found = allocators_.try_emplace(version.root(), graph::GraphView(version)).first;
    Entry& entry = found->second;
    if (!entry.has_seen_pages && !version.reader().table(graph::kMetaTable).empty()) {
      entry.ids.advance_past(graph::GraphView(version));
      entry.has_seen_pages = true;
    }
    return entry.ids;
  }

 private:
  struct Entry {
    explicit Entry(const graph::GraphView& view)
        : ids(view), has_seen_pages(!view.reader().table(graph::kMetaTable).empty()) {}
    graph::IdAllocator ids;
    bool has_seen_pages;
  };

  Mutex mutex_;
  std::unordered_map<graph::DatabaseNo, Entry> allocators_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::replication
