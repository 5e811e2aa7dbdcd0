#pragma once

// The page format shared by reader and writer of column pages.

#include <cstring>
#include <string_view>

#include "graph/pages/column.h"
#include "graph/pages/stored_value.h"

namespace graft::graph {

inline constexpr uint16_t kLongCell = 0xffff;
inline constexpr uint16_t kLongException = 0xffff;
inline constexpr size_t kAlwaysInlineBytes = 48;  // 256 of them stay below 14 KiB
inline constexpr size_t kMaxInlineBytes = 512;
// Before format 7, longer values are inline only while the page is smaller than this.
inline constexpr size_t kInlinePageBytes = 8192;
inline constexpr size_t kVariableCells = sizeof(ColumnHeader) + 2 * kColumnSlots;  // where the cells begin
inline constexpr uint32_t kMaxExceptions = 16;

inline const ColumnHeader* header_of(std::string_view page) {
  return reinterpret_cast<const ColumnHeader*>(page.data());
}
inline const uint64_t* fixed_slots(const ColumnHeader* h) { return reinterpret_cast<const uint64_t*>(h + 1); }
inline const uint16_t* cell_offsets(const ColumnHeader* h) { return reinterpret_cast<const uint16_t*>(h + 1); }
inline uint16_t cell_offset(const ColumnHeader* h, uint32_t slot) { return cell_offsets(h)[h->position(slot)]; }
inline PackedWords packed_words(const ColumnHeader* h) { return {h + 1, h->width, h->minimum}; }
// Of a valid slot of a fixed or packed page that is no exception.
inline uint64_t fixed_word(const ColumnHeader* h, uint32_t slot) {
  return h->width == 0 ? fixed_slots(h)[slot] : packed_words(h)[h->position(slot)];
}

template <class F>
void for_each_valid(const ColumnHeader* h, const F& visit) {
  for (uint32_t word = 0; word < kColumnSlots / 64; ++word) {
    for (uint64_t bits = h->valid[word]; bits != 0; bits &= bits - 1)
      visit(word * 64 + static_cast<uint32_t>(std::countr_zero(bits)));
  }
}

void widen_range(ColumnHeader* h, uint64_t bits);  // of a fixed page, to include a value

// Whether a fixed page can hold the value, as Value::word().
inline bool is_fixed(const Value& value) { return value.fits_word() && !value.is_null(); }

struct Exception {
  uint32_t slot;
  uint16_t length;
  std::string_view encoded;
  size_t offset;  // in the page
};

// Calls visit(Exception) for each exception of a fixed page.
template <class F>
void for_each_exception(std::string_view page, F&& visit) {
  const ColumnHeader* h = header_of(page);
  size_t at = sizeof(ColumnHeader) + 8 * size_t{h->slots};
  for (uint32_t i = 0; i < h->exceptions; ++i) {
    uint16_t slot, length;
    std::memcpy(&slot, page.data() + at, 2);
    std::memcpy(&length, page.data() + at + 2, 2);
    size_t bytes = length == kLongException ? 0 : length;
    visit(Exception{slot, length, page.substr(at + 4, bytes), at});
    at += 4 + bytes;
  }
}

// The value of a slot that has one. Empty if the value is long, or lies in a part.
inline StoredValue column_cell(std::string_view page, uint32_t slot) {
  const ColumnHeader* h = header_of(page);
  if (h->is_divided()) return {};
  if (h->variable != 0) {
    const uint16_t offset = cell_offset(h, slot);
    if (offset == kLongCell) return {};
    uint16_t length;
    std::memcpy(&length, page.data() + offset, 2);
    return {{page.data() + offset + 2, length}};
  }
  std::optional<std::string_view> stray;
  for_each_exception(page, [&](const Exception& e) {
    if (e.slot == slot) stray = e.encoded;
  });
  return stray ? StoredValue{*stray} : StoredValue{{}, h->type, fixed_word(h, slot)};
}

}  // namespace graft::graph
