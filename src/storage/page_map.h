#pragma once

// Reading page maps: per table a radix tree of 512-way nodes. These calls are the hot path of every query: no locks, no
// reference counts, no virtual calls; the pin or fork that the reader came from keeps the memory alive.

#include <atomic>
#include <functional>
#include <vector>

#include "storage/root.h"
#include "storage/slot.h"
#include "storage/types.h"

namespace graft::storage {

// The page file as readers see it: its map, and which extents have passed their checksum since the store was opened.
class FileMap {
 public:
  static constexpr uint32_t kGranuleShift = 8;  // extents are at least 256 bytes apart

  virtual ~FileMap() = default;

  // Address of a slot's bytes; null for slot 0 and for a damaged extent (which has been reported).
  const char* resolve(uint64_t slot) const {
    uint64_t address = slot_address(slot);
    if (slot & kSlotFileBit) return resolve_file(slot, address);
    return reinterpret_cast<const char*>(address);
  }
  PageView view(uint64_t slot) const { return view_at(slot, resolve(slot)); }
  // The same for page `no` of the table with the top node `top`, so that a scan of the table can be read ahead.
  PageView view_in_table(uint64_t slot, uint64_t top, uint32_t shift, PageNo no) const {
    const uint64_t address = slot_address(slot);
    if (!slot_in_file(slot)) return view_at(slot, reinterpret_cast<const char*>(address));
    if (verified(address)) [[likely]]
      return view_at(slot, base_ + address);
    return view_at(slot, first_touch_in_table(slot, top, shift / kFanoutBits, no));
  }
  // Slot i of a map node; 0 if the node is absent or damaged.
  uint64_t child(uint64_t node, uint64_t i) const {
    const char* slots = i < stored_slots(node) ? resolve(node) : nullptr;
    return slots == nullptr ? 0 : reinterpret_cast<const uint64_t*>(slots)[i];
  }
  // Address of a slot's bytes, unchecked: for prefetching.
  const char* peek(uint64_t slot) const {
    const uintptr_t base = slot & kSlotFileBit ? reinterpret_cast<uintptr_t>(base_) : 0;
    return reinterpret_cast<const char*>(base + slot_address(slot));
  }
  // Asks the disk for an extent that has not been read yet, without waiting.
  virtual void request(uint64_t slot) const = 0;
  // Reads the extents that are not in memory, many at a time, and waits for them. A WorkMeter may throw.
  virtual void fetch(std::vector<uint64_t> file_slots) const = 0;
  // Whether the file is large, and pages have been missing from memory within the last minute. Prefetching pays only
  // then.
  bool is_cold() const { return cold_.load(std::memory_order_relaxed); }
  bool is_untouched(uint64_t slot) const { return slot_in_file(slot) && !verified(slot_address(slot)); }
  bool verified(uint64_t offset) const {
    uint64_t granule = offset >> kGranuleShift;
    return verified_[granule >> 6].load(std::memory_order_relaxed) >> (granule & 63) & 1;
  }
  // Length of the bytes a slot names, read from their header when it does not fit the slot.
  uint64_t length(uint64_t slot) const {
    uint64_t n = slot_length_field(slot);
    return n != kLongLength ? n : long_length(slot, resolve(slot));
  }

 protected:
  // First touch: checks the extent's checksum and marks it verified, or reports the damage and returns null.
  virtual const char* first_touch(uint64_t slot) const = 0;
  virtual const char* first_touch_in_table(uint64_t slot, uint64_t top, uint32_t depth, PageNo no) const = 0;

  mutable std::atomic<bool> cold_ = false;
  const char* base_ = nullptr;
  std::atomic<uint64_t>* verified_ = nullptr;

 private:
  PageView view_at(uint64_t slot, const char* data) const {
    uint64_t n = slot_length_field(slot);
    if (n == kLongLength) [[unlikely]]
      n = long_length(slot, data);
    return PageView(data, data ? n : 0);
  }
  const char* resolve_file(uint64_t slot, uint64_t offset) const {
    if (verified(offset)) [[likely]]
      return base_ + offset;
    return first_touch(slot);
  }
  uint64_t long_length(uint64_t slot, const char* data) const;
};

// Resolved root of one table, for hot loops. Valid as long as the version or fork it came from, and, for a fork, until
// that fork's next mutation of the same table.
class TableReader {
 public:
  TableReader() = default;  // no table: assign one before use
  PageView page(PageNo no) const {
    uint32_t shift = shift_;
    if (no >> shift) [[unlikely]]
      return {};
    uint64_t slot = slot_;
    while (shift != 0) {
      shift -= kFanoutBits;
      slot = file_->child(slot, (no >> shift) & (kFanout - 1));
    }
    return file_->view_in_table(slot, slot_, shift_, no);
  }
  bool empty() const { return slot_ == 0; }

  // For look-ups of many pages at once, so that their cache misses overlap: first entry() for all, then fetch() for
  // all, then peek() for all if more of a page's cache lines are needed, then page() one by one. No step waits for
  // memory that it is the first to request. fetch() and peek() also ask the disk for pages that nobody has read yet.
  // An entry is valid as long as this reader.
  const uint64_t* entry(PageNo no) const {
    uint32_t shift = shift_;
    if (no >> shift) [[unlikely]]
      return nullptr;
    const uint64_t* slot = &slot_;
    while (shift != 0) {
      const char* node = file_->resolve(*slot);
      shift -= kFanoutBits;
      const uint64_t i = (no >> shift) & (kFanout - 1);
      if (node == nullptr || i >= stored_slots(*slot)) [[unlikely]]
        return nullptr;
      slot = reinterpret_cast<const uint64_t*>(node) + i;
    }
    __builtin_prefetch(slot);
    return slot;
  }
  void fetch(const uint64_t* entry) const {
    if (const char* page = peek(entry)) __builtin_prefetch(page);
  }
  // The page's bytes if they are already verified, else null.
  const char* peek(const uint64_t* entry) const {
    if (entry == nullptr) return nullptr;
    if ((*entry & kSlotFileBit) != 0 && !file_->verified(slot_address(*entry))) [[unlikely]] {
      file_->request(*entry);
      return nullptr;
    }
    return file_->peek(*entry);
  }

 private:
  friend class PageReader;
  TableReader(uint64_t slot, uint32_t depth, const FileMap* file)
      : slot_(slot), shift_(depth * kFanoutBits), file_(file) {}
  uint64_t slot_ = 0;
  uint32_t shift_ = 0;
  const FileMap* file_ = nullptr;
};

// Reads a version or a fork. A cheap value (two pointers).
class PageReader {
 public:
  PageReader() = default;
  PageReader(const Root* root, const FileMap* file) : root_(root), file_(file) {}

  PageView page(TableId id, PageNo no) const { return table(id).page(no); }
  TableReader table(TableId id) const {
    const TableRoot* t = root_->find(id);
    return t ? TableReader(t->slot, t->depth, file_) : TableReader(0, 0, file_);
  }
  // Existing pages of the table with number >= from, ascending, until visit returns false.
  void for_each_page(TableId id, PageNo from, const std::function<bool(PageNo, PageView)>& visit) const;
  // The tables that exist, ascending.
  std::vector<TableId> tables() const;
  // The lengths of a table's pages, added up. Reads its map nodes, not the pages.
  uint64_t table_bytes(TableId id) const;
  bool is_cold() const { return file_->is_cold(); }  // see FileMap

 private:
  friend class PageBatch;
  friend class StoreImpl;
  const Root* root_ = nullptr;
  const FileMap* file_ = nullptr;
};

}  // namespace graft::storage
