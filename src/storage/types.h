#pragma once

#include <cstdint>
#include <string_view>

namespace graft::storage {

using RootNo = uint32_t;     // a set of tables; the graph layer keeps a database in each
using TableId = uint32_t;    // a page map; the graph layer gives numbers their meaning
using PageNo = uint64_t;     // within a table; sparse numbers are fine
using VersionNo = uint64_t;  // increases, never reused; also the stamp of the pages that a version made

// A page's bytes. data() is 8-byte aligned. Absent pages are empty views with data() == nullptr.
using PageView = std::string_view;

// Where a page lies in a root, or a map node with the range of pages below it.
struct Place {
  TableId table = 0;
  PageNo first = 0;
  uint32_t level = 0;  // of nodes below it; 0: a page
};

// A range of pages that is the same as in another root.
struct Link {
  RootNo source = 0;
  uint32_t level = 0;  // as in Place
};

// Where a checkpoint puts its pages in the page file.
enum class Placement : uint8_t {
  kGaps,  // into any free space, which keeps the file small but may take one write for each page
  kRuns,  // into unused segments, as long runs of whole blocks
};

}  // namespace graft::storage
