#include "graph/pages/row.h"

#include <algorithm>
#include <string>

#include "base/check.h"
#include "base/dcheck.h"
#include "graph/pages/column.h"

namespace graft::graph {

namespace {

constexpr size_t kMaxRowPageBytes = UINT16_MAX;

// Replaces `removed` bytes at an offset in the row of `slot` with room for `added` ones.
void resize_in_row(char* page, uint32_t slot, size_t offset, size_t removed, size_t added) {
  auto& starts = reinterpret_cast<RowHeader*>(page)->starts;
  const size_t end = starts[kRowSlots];
  std::memmove(page + offset + added, page + offset + removed, end - offset - removed);
  if (added < removed) std::memset(page + end + added - removed, 0, removed - added);
  for (uint32_t i = slot + 1; i <= kRowSlots; ++i) starts[i] = static_cast<uint16_t>(starts[i] + added - removed);
  GRAFT_DCHECK(std::ranges::is_sorted(starts) && starts[slot] <= offset && offset + added <= starts[slot + 1]);
}

storage::PageView put_empty_rows(storage::Fork& fork, storage::TableId table, storage::PageNo no) {
  RowHeader header;
  std::ranges::fill(header.starts, uint16_t{sizeof(header)});
  fork.put(table, no, {reinterpret_cast<const char*>(&header), sizeof(header)});
  return fork.reader().page(table, no);
}

}  // namespace

bool has_rows(const storage::TableReader& rows, storage::PageNo column_page) {
  if (rows.empty()) return false;
  for (uint32_t slot = 0; slot < kColumnSlots; slot += kRowSlots) {
    if (rows.page(row_page(column_page << kColumnSlotBits | slot)).data() != nullptr) return true;
  }
  return false;
}

bool write_row_cell(storage::Fork& fork, storage::TableId table, storage::PageView page, uint64_t id, PropertyKeyId key,
                    std::optional<std::string_view> encoded) {
  GRAFT_CHECK(!encoded || encoded->size() < 1u << kRowLengthBits);
  const storage::PageNo no = row_page(id);
  if (page.data() == nullptr) page = put_empty_rows(fork, table, no);
  RowCursor row(page, id);
  const bool found = row.seek(key);
  if (found && encoded == row.encoded()) return true;
  const auto offset = static_cast<size_t>(row.position() - page.data());
  const size_t removed = found ? sizeof(uint32_t) + row.encoded().size() : 0;
  const size_t added = encoded ? sizeof(uint32_t) + encoded->size() : 0;
  const size_t used = reinterpret_cast<const RowHeader*>(page.data())->starts[kRowSlots] + added - removed;
  if (used > kMaxRowPageBytes) return false;
  if (used == sizeof(RowHeader)) {
    fork.erase(table, no);
    return true;
  }
  // The page's length changes in steps, so that most writes only move bytes within it.
  const char* begin = page.data();
  if (used > page.size())
    begin = fork.append(table, no, std::string(used + used / 8 + 64 - page.size(), '\0')) - page.size();
  char* const bytes = fork.edit_viewed(table, no, begin);
  resize_in_row(bytes, row_slot(id), offset, removed, added);
  if (encoded) {
    const uint32_t head = key << kRowLengthBits | static_cast<uint32_t>(encoded->size());
    std::memcpy(bytes + offset, &head, sizeof(head));
    std::ranges::copy(*encoded, bytes + offset + sizeof(head));
  }
  if (2 * used + 128 < page.size()) fork.put(table, no, {bytes, used});
  return true;
}

}  // namespace graft::graph
