#pragma once

#include <map>
#include <vector>

#include "base/mutex.h"
#include "graph/write/id_allocator.h"
#include "replication/commit/handover_record.h"

namespace graft::replication {

// The leader's id allocators, one for each database used during the current leadership. Thread-safe.
class IdAllocators {
 public:
  // Returns the allocator of the database that `version` is bound to. Any version of this leadership can initialise an
  // allocator, because a database without one has had no writes yet. The exception is a copied database, which receives
  // all its data at once: its allocator is advanced on the first call with a non-empty version.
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

  // The databases in which ids have been given that `version` does not show, with the positions of their allocators.
  std::vector<HandoverRecord::GivenBlocks> beyond(const storage::VersionRef& version, IdPeriod period) {
    std::vector<HandoverRecord::GivenBlocks> given;
    MutexLock lock(mutex_);
    for (const auto& [database, entry] : allocators_) {
      const graph::Meta meta = graph::read_meta(version.reader_of(database));
      const graph::NextBlocks next = entry.ids.next_blocks();
      if (!graph::NextBlocks{meta.next_node_block, meta.next_relationship_block}.covers(next))
        given.push_back({period, database, next});
    }
    return given;
  }

 private:
  struct Entry {
    explicit Entry(const graph::GraphView& view)
        : ids(view), has_seen_pages(!view.reader().table(graph::kMetaTable).empty()) {
      for (const HandoverRecord::GivenBlocks& given : HandoverRecord::read(view).given)
        if (given.database == view.database()) ids.skip_to(given.next);
    }
    graph::IdAllocator ids;
    bool has_seen_pages;
  };

  Mutex mutex_;
  std::map<graph::DatabaseNo, Entry> allocators_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::replication
