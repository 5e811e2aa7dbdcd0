#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "storage/page_map.h"

namespace graft::storage {

// Reads many pages from the disk together, so that a thread waits once for each level of the page maps instead of once
// for each page. The pages need not exist.
class PageBatch {
 public:
  explicit PageBatch(const PageReader& reader) : reader_(reader) {}

  const PageReader& reader() const { return reader_; }
  void add(TableId table, PageNo no) { pages_.emplace_back(table, no); }
  // Waits until the pages that were added since the last call are in memory. A WorkMeter may throw.
  void fetch();
  // How many of all fetched pages lie in the page file. A member with an empty cache has to read that many.
  uint64_t stored_pages() const { return stored_pages_; }

 private:
  const PageReader reader_;
  std::vector<std::pair<TableId, PageNo>> pages_;
  uint64_t stored_pages_ = 0;
};

}  // namespace graft::storage
