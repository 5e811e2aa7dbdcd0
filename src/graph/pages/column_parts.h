#pragma once

// The cells of a divided column page (column.h) lie in up to 32 parts, each for a range of slots.
//
//   part:  offset:u16 x (slots + 1) | the encoded values, in the order of their slots
//
// A slot's value ends at the next slot's offset. If a valid slot has no bytes, its value is long. The column page
// changes only when a slot gains or loses its value, or a part is split, so an update copies a single part.

#include <bit>
#include <span>
#include <string_view>

#include "graph/pages/column_format.h"
#include "graph/pages/column_values.h"

namespace graft::graph {

inline constexpr uint32_t kSlotsPerBorder = 8;
inline constexpr size_t kMaxPartBytes = 8192 - 32;  // fills a size class of the page file, with the extent's header
static_assert(kSlotsPerBorder * (kMaxInlineBytes + 4) <= kMaxPartBytes, "the shortest range always fits");

// A page that is written anew is divided above the first size, and a growing page above the second. The gap keeps a
// page near the limit from changing its form with each update.
inline constexpr size_t kMaxUndividedBytes = 12 << 10, kMaxGrownBytes = 16 << 10;

struct PartRange {
  uint64_t first_id, end_id;
};

inline PartRange part_of(const ColumnHeader* header, uint64_t id) {
  const uint64_t borders = header->part_borders() | uint64_t{1} << (kColumnSlots / kSlotsPerBorder);
  const uint64_t up_to_id = (uint64_t{2} << (column_slot(id) / kSlotsPerBorder)) - 1, base = id - column_slot(id);
  return {base + uint64_t{kSlotsPerBorder} * static_cast<uint32_t>(63 - std::countl_zero(borders & up_to_id)),
          base + uint64_t{kSlotsPerBorder} * static_cast<uint32_t>(std::countr_zero(borders & ~up_to_id))};
}

// All columns share one table of parts. The bits of the position and of the column are interleaved, so that the parts
// of two million entities are adjacent for a scan, and the page map of a usual graph has only three or four levels.
inline storage::PageNo part_page(const ColumnId& column, uint64_t first_id) {
  const uint64_t position = first_id / kSlotsPerBorder, number = column.number();
  return (position & 0x3ffff) | (number & 0x1ff) << 18 | (position >> 18 & 0x1ff) << 27 | (number >> 9) << 36 |
         (position >> 27) << 45;
}

// Empty also if the part is damaged.
inline std::string_view part_cell(storage::PageView part, size_t index) {
  if (part.data() == nullptr) return {};
  const auto* const offsets = reinterpret_cast<const uint16_t*>(part.data());
  return {part.data() + offsets[index], static_cast<size_t>(offsets[index + 1] - offsets[index])};
}

// Writes a variable column page anew: whole if it is small enough, and otherwise divided. Cells above kMaxInlineBytes
// become long values. Pages that would not change are left alone. There must be at least one cell.
void put_variable_column(storage::Fork& fork, const ColumnId& column, storage::PageNo no, uint32_t symbol_table,
                         std::span<const EncodedCell> cells);

// Sets one value of a divided page, or removes the value if `encoded` is empty. Returns true if the part has become so
// small that the page should be packed.
bool write_in_part(storage::Fork& fork, const ColumnId& column, ColumnHeader header, uint64_t id,
                   std::string_view encoded);

}  // namespace graft::graph
