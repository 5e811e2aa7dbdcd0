#pragma once

// A slot: one 64-bit word that names a page or a map node, in a map node, a table root or on disk.
//
//   63            44 43    42                                 0
//   | length (20)   |file?| address / 16, or file offset / 16 |
//
// 0 is "absent". The length is in the slot and not only in the page so that versions which share one growing buffer
// each see their own length, and so that reading a page's length costs no cache miss. A length that does not fit is
// kLongLength: the true one is in the page's header (such pages are never shared between lengths).

#include <atomic>
#include <cstdint>

#include "storage/types.h"

namespace graft::storage {

inline constexpr uint32_t kFanoutBits = 9;
inline constexpr uint32_t kFanout = 1u << kFanoutBits;
inline constexpr uint32_t kNodeBytes = kFanout * 8;
inline constexpr uint32_t kMaxDepth = 7;  // page numbers below 2^63
inline constexpr PageNo kMaxPageNo = (PageNo{1} << 63) - 1;
inline constexpr uint64_t kSlotFileBit = uint64_t{1} << 43;
inline constexpr uint32_t kSlotLengthShift = 44;
inline constexpr uint64_t kLongLength = (uint64_t{1} << 20) - 1;
inline constexpr uint64_t kMaxPageBytes = (uint64_t{1} << 32) - 4096;
inline constexpr uint64_t kMaxFileBytes = uint64_t{1} << 47;

inline uint64_t slot_address(uint64_t slot) { return (slot << 21) >> 17; }
inline bool slot_in_file(uint64_t slot) { return (slot & kSlotFileBit) != 0; }
inline uint64_t slot_length_field(uint64_t slot) { return slot >> kSlotLengthShift; }
// The same for all slots that name one buffer or extent.
inline uint64_t slot_identity(uint64_t slot) { return slot & ((uint64_t{1} << kSlotLengthShift) - 1); }

// Stored directly before the bytes of a page or map node in memory.
struct alignas(16) PageHeader {
  VersionNo born = 0;              // stamp of the fork that made it
  std::atomic<uint64_t> disk = 0;  // file slot of the extent that holds its checkpointed bytes, or 0
  std::atomic<uint32_t> used = 0;  // bytes claimed in the buffer: the longest version's length
  uint32_t capacity = 0;
  uint32_t made_index = 0;     // its place in the `made` list of the fork or unapplied version that made it
  bool short_on_disk = false;  // a node whose extent lacks the empty slots at its end; set before `disk`
  bool in_scratch = false;     // see Fork::spill_to

  char* bytes() { return reinterpret_cast<char*>(this + 1); }
  static PageHeader* of(uint64_t slot) { return reinterpret_cast<PageHeader*>(slot_address(slot)) - 1; }
};
static_assert(sizeof(PageHeader) == 32);

inline uint64_t slot_length_bits(uint64_t length) {
  return (length < kLongLength ? length : kLongLength) << kSlotLengthShift;
}
inline uint64_t heap_slot(PageHeader* page, uint64_t length) {
  return (reinterpret_cast<uint64_t>(page + 1) >> 4) | slot_length_bits(length);
}
inline uint64_t file_slot(uint64_t offset, uint64_t length) {
  return (offset >> 4) | kSlotFileBit | slot_length_bits(length);
}
// The extent that holds exactly what a heap slot names, or 0.
inline uint64_t extent_of(uint64_t slot) {
  if (slot == 0 || slot_in_file(slot)) return 0;
  const PageHeader* page = PageHeader::of(slot);
  const uint64_t disk = page->disk.load(std::memory_order_acquire);
  return disk != 0 && (slot_length_field(disk) == slot_length_field(slot) || page->short_on_disk) ? disk : 0;
}
// The extent that a slot names or keeps, even if a heap copy has outgrown it; or 0.
inline uint64_t any_extent_of(uint64_t slot) {
  return slot == 0 || slot_in_file(slot) ? slot : PageHeader::of(slot)->disk.load(std::memory_order_acquire);
}
// The slots that a map node stores; the others are empty.
inline uint64_t stored_slots(uint64_t node) { return slot_length_field(node) / sizeof(uint64_t); }
// Length of a heap slot.
inline uint64_t heap_length(uint64_t slot) {
  uint64_t n = slot_length_field(slot);
  return n != kLongLength ? n : PageHeader::of(slot)->used.load(std::memory_order_relaxed);
}

}  // namespace graft::storage
