#pragma once

// The sizes of tables and of the next checkpoint. Any thread.

#include <cstddef>
#include <cstdint>

#include "storage/store.h"

namespace graft::storage {

struct TreeSize {
  uint64_t data_bytes = 0;  // the lengths of the pages
  uint64_t disk_bytes = 0;  // the extents of the pages and map nodes, including those that are still to be written
  bool complete = true;     // false: the budget has run out, and both numbers are lower bounds

  void add(const TreeSize& more) {
    data_bytes += more.data_bytes;
    disk_bytes += more.disk_bytes;
    complete = complete && more.complete;
  }
};

// Limits the work on parts of the page file that have not been counted since the store was opened.
struct CountBudget {
  size_t nodes = SIZE_MAX;
  bool may_wait_for_disk = true;
};

// The size of each subtree is cached, so a call visits only map nodes that are new or changed, and a call that has run
// out of budget is continued by the next one.
TreeSize table_size(const PageReader& pages, TableId table, CountBudget* budget);

// StoreStats::dirty_bytes of the version's store, without taking a lock. Includes the pages of open forks.
uint64_t checkpoint_bytes(const VersionRef& version);

}  // namespace graft::storage
