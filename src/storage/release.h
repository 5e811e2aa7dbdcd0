#pragma once

#include <cstddef>
#include <set>
#include <vector>

#include "storage/store.h"
#include "storage/version_set.h"

namespace graft::storage {

// Where the last slice of releasing stopped.
struct ReleaseCursor {
  RootNo root = 0;
  TableId table = 0;
  PageNo page = 0;
};

// Switches slots from heap copies to the extents that hold the same bytes. A leaf of the page map that is itself on
// disk is switched whole; the few nodes above the leaves stay in memory.
class CleanPageReleaser {
 public:
  CleanPageReleaser(Fork& fork, ReleaseCursor& cursor) : fork_(fork), cursor_(cursor) {}
  // Continues from the cursor, at most to the end of the last table; returns how many heap copies were switched. Whole
  // leaves, at least one; also stops after looking at kLookFactor times max_pages.
  // others: the roots to visit after root 0; those that are finished are removed.
  size_t run(size_t max_pages, std::set<RootNo>* others);
  bool at_end() const { return !full_; }

 private:
  static constexpr size_t kLookFactor = 8;

  void release_root(size_t max_pages);
  void find(TableId table, uint64_t slot, uint32_t depth, PageNo first, size_t max_pages);
  static size_t clean_children(uint64_t node);
  void switch_leaf(const Place& leaf);

  Fork& fork_;
  ReleaseCursor& cursor_;
  std::vector<Place> leaves_;  // pages, or nodes over pages
  size_t found_ = 0;
  size_t looked_ = 0;
  bool full_ = false;
};

}  // namespace graft::storage
