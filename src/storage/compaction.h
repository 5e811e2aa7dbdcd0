#pragma once

// Compaction makes the page file follow its live data. It runs between checkpoints, in slices:
//
//   1. Free space that the last checkpoint did not need becomes holes; holes at the end are cut off by the next one.
//   2. Segments that are mostly free are chosen to be vacated (ExtentAllocator).
//   3. The page maps are searched for the extents in these. A version without a logical change copies their pages to
//      memory, like any writer. So the next checkpoint writes them elsewhere, and the old extents are freed by the
//      usual rules (F1, V7). Roots that shared a page share its copy.

#include <optional>
#include <vector>

#include "storage/page_file.h"
#include "storage/store.h"
#include "storage/version_set.h"

namespace graft::storage {

class Compaction {
 public:
  explicit Compaction(PageFile& file) : file_(file) {}

  // version: the applied one, pinned. Reads the pages that it finds, so that move() need not wait for the disk.
  Result<Store::Compacted> step(const Version& version);
  bool move(Fork& fork);  // false: the fork is unchanged

 private:
  struct Found {
    RootNo root = 0;
    Place place;
  };

  void search(const Version& version);
  // These return false when the slice is full; the cursor then says where to go on.
  bool search_root(const Version& version, RootNo number);
  bool search_tree(const Version& version, RootNo root, uint64_t slot, const Place& place);
  static bool follow_relative(Fork& fork, const Place& place);
  bool must_move(uint64_t slot) const;

  PageFile& file_;
  std::optional<Found> cursor_;  // while a search is under way
  std::vector<Found> found_;
  uint64_t work_bytes_ = 0;  // of this slice
};

}  // namespace graft::storage
