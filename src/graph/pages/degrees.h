#pragma once

// One page of degrees: the total lengths of the adjacency lists of 512 nodes. Absent if all are 0.
//
//   plain:   u32 x 512
//   packed:  8 unused bytes | PackedWords x 512, whose width follows from the page's length

#include "graph/pages/layout.h"
#include "storage/store.h"

namespace graft::graph {

inline constexpr uint32_t kDegreesBits = 9;
inline constexpr uint32_t kDegreesPerPage = 1u << kDegreesBits;
inline constexpr uint32_t kPlainDegreeWidth = 32;
inline constexpr size_t kPackedDegreesOffset = 8;
constexpr storage::PageNo degrees_page(NodeId id) { return id >> kDegreesBits; }
constexpr uint32_t degrees_slot(NodeId id) { return static_cast<uint32_t>(id & (kDegreesPerPage - 1)); }
constexpr uint32_t degree_width(storage::PageView page) {
  return static_cast<uint32_t>(page.size() * 8 / kDegreesPerPage);
}

inline uint32_t degree_in(storage::PageView page, uint32_t slot) {
  const uint32_t width = degree_width(page);
  if (width == kPlainDegreeWidth) return reinterpret_cast<const uint32_t*>(page.data())[slot];
  return width == 0 ? 0 : static_cast<uint32_t>(PackedWords(page.data() + kPackedDegreesOffset, width)[slot]);
}

inline void prefetch_degree(storage::PageView page, uint32_t slot) {
  const uint32_t width = degree_width(page);
  const size_t offset = width == kPlainDegreeWidth ? 0 : kPackedDegreesOffset;
  if (width != 0) __builtin_prefetch(page.data() + offset + slot * width / 8);
}

// Changes degrees in place, and keeps each page as narrow as its greatest degree allows.
class DegreesWriter {
 public:
  DegreesWriter(storage::Fork& fork, storage::TableId table, bool may_pack)
      : fork_(fork), table_(table), may_pack_(may_pack) {}

  void add(NodeId node, int32_t change);  // best in the order of the nodes
  void finish();                          // call after the last add()

 private:
  uint32_t width_for(uint32_t degree) const;
  void rewrite(uint32_t width);

  storage::Fork& fork_;
  const storage::TableId table_;
  const bool may_pack_;
  storage::PageNo no_ = ~storage::PageNo{0};
  storage::PageView page_;  // the fork's writable copy
  bool may_narrow_ = false;
};

}  // namespace graft::graph
