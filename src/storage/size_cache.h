#pragma once

// Caches the size of the subtree below each map node. Nothing of this is stored in the page file. Thread-safe.
//
// Invariants
//  C1  A node in memory has the size of its children behind its slots. A fork resets that size in every node on the
//      path to a slot that it changes.
//  C2  The size of a node in the file is kept by the node's slot, until the extent is freed. So is the size of a long
//      page, whose slot lacks the length.
//  C3  A checkpoint records the sizes of the extents that it writes. Once a version has been counted, counting a later
//      version therefore needs no disk.

#include <algorithm>
#include <bit>
#include <mutex>
#include <optional>
#include <span>
#include <unordered_map>

#include "storage/sizes.h"

namespace graft::storage {

class PageFile;

class SizeCache {
 public:
  static constexpr uint64_t kBytesBehindSlots = 2 * sizeof(uint64_t);
  // Call for a new node in memory, and whenever a node's slots are about to change. Returns those slots.
  static uint64_t* reset(PageHeader* node);

  explicit SizeCache(const PageFile& file) : file_(file) {}

  TreeSize count(uint64_t slot, uint32_t depth, CountBudget* budget);
  void note_written_page(uint64_t file_slot, uint64_t length);
  void note_written_node(uint64_t file_slot, std::span<const uint64_t> children, uint32_t depth);
  void forget(uint64_t file_slot);

 private:
  TreeSize count_children(std::span<const uint64_t> children, uint32_t depth, CountBudget* budget);
  TreeSize count_heap_node(uint64_t slot, uint32_t depth, CountBudget* budget);
  TreeSize count_extent(uint64_t file_slot, uint32_t depth, CountBudget* budget);
  std::optional<TreeSize> find(uint64_t file_slot);
  void remember(uint64_t file_slot, const TreeSize& size);

  const PageFile& file_;
  std::mutex mutex_;
  std::unordered_map<uint64_t, TreeSize> of_extents_;
};

// The disk space of a page or map node of this length, with its header and the rest of its size class. A tight
// extent takes a little less.
uint64_t disk_bytes_for(uint64_t length);

// The length of a node in memory that has room for this many slots. A sparse table, such as one with a few pages for
// each label, would otherwise consist mostly of empty slots.
inline uint64_t node_bytes_for(uint64_t slots) {
  return std::bit_ceil(std::max<uint64_t>(slots, 8)) * sizeof(uint64_t);
}

}  // namespace graft::storage
