#pragma once

// One row page: for 8 consecutive entities, the values of those keys that have no column page there (column.h).
//
//   RowHeader | the rows of the 8 entities, one after another | zeros
//   row:  cells in the order of their keys: { key << 12 | length : u32, encoded value } ...
//
// Length 0 marks a long value, which is stored in a separate page, exactly as for a column.

#include <cstring>
#include <optional>
#include <string_view>

#include "graph/pages/layout.h"
#include "storage/store.h"

namespace graft::graph {

inline constexpr uint32_t kRowSlotBits = 3;
inline constexpr uint32_t kRowSlots = 1u << kRowSlotBits;
inline constexpr uint32_t kRowLengthBits = 12;
static_assert(kMaxPropertyKeys <= 1u << (32 - kRowLengthBits));

constexpr storage::PageNo row_page(uint64_t id) { return id >> kRowSlotBits; }
constexpr uint32_t row_slot(uint64_t id) { return static_cast<uint32_t>(id & (kRowSlots - 1)); }
constexpr storage::TableId row_table(uint32_t generation, EntityKind kind) {
  return table_of(generation, kind == EntityKind::kNode ? LocalTable::kNodeRows : LocalTable::kRelationshipRows);
}

struct RowHeader {
  uint16_t starts[kRowSlots + 1];  // the offset of each row, and the end of the last
};

// Steps over the cells of one entity. The page may be absent.
class RowCursor {
 public:
  RowCursor(storage::PageView page, uint64_t id) {
    if (page.data() == nullptr) return;
    const auto* header = reinterpret_cast<const RowHeader*>(page.data());
    at_ = page.data() + header->starts[row_slot(id)];
    end_ = page.data() + header->starts[row_slot(id) + 1];
  }
  bool done() const { return at_ == end_; }
  void next() { at_ += sizeof(uint32_t) + encoded().size(); }
  // Advances to the first cell whose key is at least `wanted`. Returns whether that cell's key is `wanted`.
  bool seek(PropertyKeyId wanted) {
    while (!done() && key() < wanted) next();
    return !done() && key() == wanted;
  }
  PropertyKeyId key() const { return head() >> kRowLengthBits; }
  std::string_view encoded() const { return {at_ + sizeof(uint32_t), head() & ((1u << kRowLengthBits) - 1)}; }
  const char* position() const { return at_; }

 private:
  uint32_t head() const {
    uint32_t bits = 0;
    std::memcpy(&bits, at_, sizeof(bits));
    return bits;
  }

  const char* at_ = nullptr;
  const char* end_ = nullptr;
};

// The encoded value; empty if it is long, and nullopt if the row does not have the key.
inline std::optional<std::string_view> find_in_row(storage::PageView page, uint64_t id, PropertyKeyId key) {
  RowCursor row(page, id);
  return row.seek(key) ? std::optional(row.encoded()) : std::nullopt;
}

// Whether any of the entities of a column page has a row.
bool has_rows(const storage::TableReader& rows, storage::PageNo column_page);

// Sets the cell of a key, or removes it (nullopt). page: the entity's row page as it is now. Long values are left to
// the caller. False: the page is full, and unchanged.
bool write_row_cell(storage::Fork& fork, storage::TableId table, storage::PageView page, uint64_t id, PropertyKeyId key,
                    std::optional<std::string_view> encoded);

}  // namespace graft::graph
