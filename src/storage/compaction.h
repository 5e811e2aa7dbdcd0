#pragma once

// Compaction shrinks the page file when its live data shrinks. It runs between checkpoints, in short slices:
//
//   1. Punch holes in the free space that the last checkpoint did not reuse. The next checkpoint truncates holes at the
//      end of the file.
//   2. Choose mostly free segments to vacate (ExtentAllocator).
//   3. Search the page maps for extents in those segments, and copy their pages to memory in a new version that has no
//      logical change. The next checkpoint writes the pages elsewhere, and the old extents are freed as usual
//      (invariants F1 in page_file.h and V7 in version_set.h). Roots that shared a page also share its copy.

#include <optional>
#include <vector>

#include "storage/page_file.h"
#include "storage/store.h"
#include "storage/version_set.h"

namespace graft::storage {

class Compaction {
 public:
  explicit Compaction(PageFile& file) : file_(file) {}

  // Runs one slice. `version` is the applied version, and must be pinned. Prefetches the pages to be moved, so that
  // move() need not wait for the disk.
  Result<Store::Compacted> step(const Version& version);
  bool move(Fork& fork);  // copies the pages that step() found; returns false if the fork is unchanged

 private:
  struct Found {
    RootNo root = 0;
    Place place;
  };

  void search(const Version& version);
  // The search functions return false when the slice's budget is used up. The next slice resumes at cursor_.
  bool search_root(const Version& version, RootNo number);
  bool search_tree(const Version& version, RootNo root, uint64_t slot, const Place& place);
  static bool follow_relative(Fork& fork, const Place& place);
  bool must_move(uint64_t slot) const;

  PageFile& file_;
  std::optional<Found> cursor_;  // while a search is under way
  std::vector<Found> found_;
  std::vector<uint64_t> unread_;  // the file slots of found_, until the slice ends
  uint64_t work_bytes_ = 0;       // the work done in the current slice
};

}  // namespace graft::storage
