#include "graph/pages/column_parts.h"

#include <array>
#include <string>

#include <absl/container/flat_hash_map.h>

#include "base/check.h"
#include "base/codec.h"

namespace graft::graph {
namespace {

using SlotCells = std::array<std::string_view, kColumnSlots>;

// A page that keeps its place stays shared with copies and backups.
void put_if_changed(storage::Fork& fork, storage::TableId table, storage::PageNo no, std::string_view content) {
  if (fork.reader().page(table, no) != content) fork.put(table, no, content);
}

std::string_view header_bytes(const ColumnHeader& header) {
  return {reinterpret_cast<const char*>(&header), sizeof(header)};
}

size_t part_bytes(std::span<const std::string_view> cells) {
  size_t bytes = sizeof(uint16_t) * (cells.size() + 1);
  for (const std::string_view cell : cells) bytes += cell.size();
  return bytes;
}

std::string part_image(std::span<const std::string_view> cells) {
  std::string image;
  image.reserve(part_bytes(cells));
  ByteWriter out(&image);
  size_t offset = sizeof(uint16_t) * (cells.size() + 1);
  for (const std::string_view cell : cells) {
    out.u16(static_cast<uint16_t>(offset));
    offset += cell.size();
  }
  out.u16(static_cast<uint16_t>(offset));
  for (const std::string_view cell : cells) out.raw(cell);
  return image;
}

// Halves the range of slots until each piece fits a part. Returns the parts' borders.
uint64_t put_parts(storage::Fork& fork, const ColumnId& column, uint64_t first_id,
                   std::span<const std::string_view> cells) {
  if (part_bytes(cells) <= kMaxPartBytes) {
    put_if_changed(fork, column.parts(), part_page(column, first_id), part_image(cells));
    return uint64_t{1} << (column_slot(first_id) / kSlotsPerBorder);
  }
  const size_t half = cells.size() / 2;
  GRAFT_CHECK(half % kSlotsPerBorder == 0);
  const uint64_t lower = put_parts(fork, column, first_id, cells.first(half));
  return lower | put_parts(fork, column, first_id + half, cells.subspan(half));
}

void erase_parts(storage::Fork& fork, const ColumnId& column, storage::PageNo no, uint64_t borders) {
  for (; borders != 0; borders &= borders - 1) {
    const auto border = static_cast<uint64_t>(std::countr_zero(borders));
    fork.erase(column.parts(), part_page(column, (no << kColumnSlotBits) + border * kSlotsPerBorder));
  }
}

// Empty if the page would be too large. Equal values share a cell only if the page needs that to stay undivided, since
// finding them takes time, and PagePacker does so anyway.
std::string undivided_image(ColumnHeader header, const SlotCells& cells) {
  const bool shares = kVariableCells + part_bytes(cells) > kMaxUndividedBytes;
  absl::flat_hash_map<std::string_view, uint16_t> known;
  std::string image(kVariableCells, '\0');
  for (uint32_t slot = 0; slot < kColumnSlots; ++slot) {
    if (!header.test(slot)) continue;
    const std::string_view cell = cells[slot];
    auto offset = cell.empty() ? kLongCell : static_cast<uint16_t>(image.size());
    if (shares) offset = known.try_emplace(cell, offset).first->second;
    if (offset == image.size()) {
      ByteWriter(&image).u16(static_cast<uint16_t>(cell.size()));
      image += cell;
    } else if (!cell.empty()) {
      header.shared = 1;
    }
    if (image.size() > kMaxUndividedBytes) return {};
    std::memcpy(image.data() + sizeof(header) + sizeof(offset) * slot, &offset, sizeof(offset));
  }
  std::memcpy(image.data(), &header, sizeof(header));
  return image;
}

std::string with_cell(storage::PageView part, size_t slots, size_t index, std::string_view cell) {
  const auto* const offsets = reinterpret_cast<const uint16_t*>(part.data());
  std::string image;
  image.reserve(part.size() + cell.size());
  image.append(part.substr(0, offsets[index])).append(cell).append(part.substr(offsets[index + 1]));
  for (size_t i = index + 1; i <= slots; ++i) {
    const auto moved = static_cast<uint16_t>(offsets[i] + image.size() - part.size());
    std::memcpy(image.data() + sizeof(moved) * i, &moved, sizeof(moved));
  }
  return image;
}

}  // namespace

void put_variable_column(storage::Fork& fork, const ColumnId& column, storage::PageNo no, uint32_t symbol_table,
                         std::span<const EncodedCell> cells) {
  GRAFT_CHECK(!cells.empty());
  const ColumnHeader* const old = header_of(fork.reader().page(column.pages(), no));
  const uint64_t old_borders = old != nullptr && old->is_divided() ? old->part_borders() : 0;
  ColumnHeader header{.variable = 1, .valid_count = static_cast<uint16_t>(cells.size()), .maximum = symbol_table};
  SlotCells by_slot;
  for (const auto& [slot, encoded] : cells) {
    header.valid[slot >> 6] |= uint64_t{1} << (slot & 63);
    if (encoded.size() <= kMaxInlineBytes) by_slot[slot] = encoded;
    else fork.put(column.long_values(), no << kColumnSlotBits | slot, encoded);
  }
  std::string image = undivided_image(header, by_slot);
  if (image.empty()) {
    header.variable = ColumnHeader::kDivided;
    header.minimum = put_parts(fork, column, no << kColumnSlotBits, by_slot);
    image = header_bytes(header);
  }
  erase_parts(fork, column, no, old_borders & ~header.part_borders());
  put_if_changed(fork, column.pages(), no, image);
}

bool write_in_part(storage::Fork& fork, const ColumnId& column, ColumnHeader header, uint64_t id,
                   std::string_view encoded) {
  const PartRange range = part_of(&header, id);
  const size_t slots = range.end_id - range.first_id, index = id - range.first_id;
  const storage::PageView part = fork.reader().page(column.parts(), part_page(column, range.first_id));
  if (part.data() == nullptr) return false;  // damaged: the store has failed
  const uint32_t slot = column_slot(id);
  const bool had_value = header.test(slot), is_long = encoded.size() > kMaxInlineBytes;
  const bool was_long = had_value && part_cell(part, index).empty();
  const std::string image = with_cell(part, slots, index, is_long ? std::string_view() : encoded);
  const bool has_shrunk = image.size() < kMaxPartBytes / 4 && part.size() >= kMaxPartBytes / 4;

  if (image.size() > kMaxPartBytes) {
    SlotCells cells;
    for (size_t i = 0; i < slots; ++i) cells[i] = part_cell(image, i);
    header.minimum |= put_parts(fork, column, range.first_id, std::span(cells).first(slots));
  } else if (image != part) {
    fork.put(column.parts(), part_page(column, range.first_id), image);
  }
  if (is_long) put_if_changed(fork, column.long_values(), id, encoded);
  else if (was_long) fork.erase(column.long_values(), id);
  if (had_value == encoded.empty()) {
    header.valid[slot >> 6] ^= uint64_t{1} << (slot & 63);
    header.valid_count = static_cast<uint16_t>(header.valid_count + (had_value ? -1 : 1));
  }
  if (header.valid_count != 0) {
    put_if_changed(fork, column.pages(), column_page(id), header_bytes(header));
    return has_shrunk;
  }
  erase_parts(fork, column, column_page(id), header.part_borders());
  fork.erase(column.pages(), column_page(id));
  return false;
}

}  // namespace graft::graph
