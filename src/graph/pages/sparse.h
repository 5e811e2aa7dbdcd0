#pragma once

// One sparse page: for a block of entities, the few values that deletions have left of their column pages.
//
//   SparseEntry, ascending | one more, with the page's length | the encoded values, in the same order
//
// An empty value marks a long value, which is stored in a separate page, exactly as for a column.

#include <algorithm>
#include <optional>
#include <string_view>

#include "graph/pages/layout.h"
#include "storage/store.h"

namespace graft::graph {

inline constexpr uint32_t kSparseKeyBits = 32 - kSlotBits;
inline constexpr size_t kMaxSparsePageBytes = 16 << 10;  // each change copies the page
static_assert(kMaxPropertyKeys < 1u << kSparseKeyBits);

constexpr storage::TableId sparse_table(uint32_t generation, EntityKind kind) {
  return table_of(generation, kind == EntityKind::kNode ? LocalTable::kNodeSparse : LocalTable::kRelationshipSparse);
}
constexpr uint32_t sparse_cell(uint64_t id, PropertyKeyId key) { return slot_of(id) << kSparseKeyBits | key; }

struct SparseEntry {
  uint32_t cell;    // sparse_cell()
  uint32_t offset;  // of its value

  uint32_t slot() const { return cell >> kSparseKeyBits; }
  PropertyKeyId key() const { return cell & ((1u << kSparseKeyBits) - 1); }
};

// Reads a sparse page, which may be absent. All ids passed in must belong to the page's block.
class SparsePage {
 public:
  SparsePage() = default;
  explicit SparsePage(storage::PageView page) : page_(page) {
    if (page.data() == nullptr) return;
    const auto* first = reinterpret_cast<const SparseEntry*>(page.data());
    entries_ = {first, first->offset / sizeof(SparseEntry) - 1};
  }
  SparsePage(const storage::PageReader& reader, storage::TableId table, uint64_t id)
      : SparsePage(reader.page(table, block_of(id))) {}

  storage::PageView bytes() const { return page_; }
  std::span<const SparseEntry> entries() const { return entries_; }
  // The entries from this entity and key on.
  std::span<const SparseEntry> from(uint64_t id, PropertyKeyId key) const {
    return {std::ranges::lower_bound(entries_, sparse_cell(id, key), {}, &SparseEntry::cell), entries_.end()};
  }
  std::string_view encoded(const SparseEntry& entry) const {  // entry: in the page
    return {page_.data() + entry.offset, (&entry + 1)->offset - entry.offset};
  }
  // Returns the encoded value, an empty view for a long value, or nullopt if this page does not have the property.
  std::optional<std::string_view> find(uint64_t id, PropertyKeyId key) const {
    const std::span<const SparseEntry> rest = from(id, key);
    return rest.empty() || rest[0].cell != sparse_cell(id, key) ? std::nullopt : std::optional(encoded(rest[0]));
  }
  // Counts the key's values among the entities that a column page covers.
  size_t count(storage::PageNo column_page, PropertyKeyId key) const;

 private:
  storage::PageView page_;
  std::span<const SparseEntry> entries_;
};

// Sets a value, or removes it (nullopt). Long values, and kMaxSparsePageBytes, are left to the caller.
void write_sparse_cell(storage::Fork& fork, storage::TableId table, uint64_t id, PropertyKeyId key,
                       std::optional<std::string_view> encoded);

}  // namespace graft::graph
