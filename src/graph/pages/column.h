#pragma once

// One column page: the values of one property key of 256 consecutive entity slots.
//
//   fixed:     ColumnHeader | 8 bytes x slots | exceptions: { slot:u16 length:u16 encoded value } ...
//   packed:    ColumnHeader | PackedWords x slots
//   variable:  ColumnHeader | cell offset:u16 x 256 | cells: { length:u16 encoded value } ...
//   divided:   ColumnHeader of a variable page whose cells lie in parts: see column_parts.h
//
// A page is fixed when its first value fits a word (boolean, integer, float, date, local time, most date-times); a
// value of another type goes to the exceptions, and when these are many the page becomes variable. A long value is a
// page of its own (cell offset kLongCell, or an exception of length kLongException).
//
// A packed page is a fixed one without exceptions. It, or a variable page, may be ranked: it then has words or offsets
// only for its valid slots. See column_packing.h.
//
// Where a key has no column page, its values may be in rows or a sparse page: see property_writer.h.

#include <optional>
#include <span>
#include <string>

#include "graph/pages/layout.h"
#include "graph/pages/sparse.h"
#include "graph/pages/stored_value.h"
#include "graph/value/value.h"
#include "storage/store.h"

namespace graft::graph {

inline constexpr uint32_t kColumnSlotBits = 8;
inline constexpr uint32_t kColumnSlots = 1u << kColumnSlotBits;
constexpr storage::PageNo column_page(uint64_t id) { return id >> kColumnSlotBits; }
constexpr uint32_t column_slot(uint64_t id) { return static_cast<uint32_t>(id & (kColumnSlots - 1)); }

struct ColumnHeader {
  static constexpr uint8_t kDivided = 2;

  uint8_t variable = 0;               // 0, 1 or kDivided
  ValueType type = ValueType::kNull;  // fixed: type of all values but the exceptions
  uint16_t slots = 0;                 // fixed: length of the array
  uint16_t valid_count = 0;
  uint16_t exceptions = 0;
  uint32_t garbage = 0;  // variable: bytes of cells no longer used
  uint8_t ranged = 0;    // fixed: minimum and maximum are valid (bits of the type; only ever widened)
  uint8_t width = 0;     // packed: of the words; else 0
  uint8_t ranked = 0;
  uint8_t shared = 0;                 // variable: slots with equal values may have the same cell
  uint64_t minimum = 0, maximum = 0;  // packed: the first is the words' base
  uint64_t valid[kColumnSlots / 64] = {};
  bool test(uint32_t slot) const { return (valid[slot >> 6] >> (slot & 63)) & 1; }
  bool is_divided() const { return variable == kDivided; }
  uint64_t part_borders() const { return minimum; }  // divided: bit i is set if a part begins at slot 8 i
  // The number of the table with which new values are compressed, or 0.
  uint32_t symbol_table() const { return variable != 0 ? static_cast<uint32_t>(maximum) : 0; }
  // Of a slot's word or cell offset.
  uint32_t position(uint32_t slot) const {
    if (ranked == 0) return slot;
    uint32_t rank = bits_below(valid[slot >> 6], slot & 63);
    for (uint32_t word = 0; word < slot >> 6; ++word) rank += static_cast<uint32_t>(std::popcount(valid[word]));
    return rank;
  }
};
static_assert(sizeof(ColumnHeader) == 64);

// Reads one (entity kind, key) from pages of all forms. Keeps the last id's column page, so that its neighbours cost
// no look-up.
class ColumnReader {
 public:
  ColumnReader(const storage::PageReader& reader, uint32_t generation, EntityKind kind, PropertyKeyId key);
  Value get(uint64_t id);
  StoredValue stored(uint64_t id);  // ready to decode; empty if the entity has no value
  bool has(uint64_t id);
  // For an entity that has a value in a divided page with this header. Empty if the value is long.
  std::string_view cell_in_part(const ColumnHeader* header, uint64_t id);
  const SymbolTable* symbol_table(uint32_t number);  // null if damaged
  // Prefetches what get() will read for these ids, from the disk too. Looks at no more than kPrefetchIds.
  static constexpr size_t kPrefetchIds = 64;
  void prefetch(std::span<const uint64_t> ids) const;

 private:
  void prefetch_parts(std::span<const uint64_t> ids) const;
  void prefetch_long_values(std::span<const uint64_t> ids) const;
  void prefetch_rows(std::span<const uint64_t> ids) const;
  void prefetch_sparse(std::span<const uint64_t> ids) const;
  const ColumnHeader* load(uint64_t id);
  std::optional<std::string_view> other_cell(uint64_t id) const;  // without a column page; as find_in_row

  storage::PageReader reader_;
  storage::TableReader columns_;
  SparsePage sparse_;  // set once a column page was absent
  ColumnId column_;
  storage::TableId row_table_, sparse_table_;
  storage::PageNo page_no_ = ~storage::PageNo{0};
  storage::PageView page_;
  uint64_t part_first_id_ = 0, part_end_id_ = 0;  // the entities of the part that was read last
  storage::PageView part_;
  const SymbolTable* symbols_ = nullptr;  // the table that was used last
};

}  // namespace graft::graph
