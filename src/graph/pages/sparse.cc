#include "graph/pages/sparse.h"

#include <string>

#include "base/dcheck.h"
#include "graph/pages/column.h"

namespace graft::graph {

size_t SparsePage::count(storage::PageNo column_page, PropertyKeyId key) const {
  const uint64_t first = column_page << kColumnSlotBits;
  size_t count = 0;
  for (const SparseEntry& entry : from(first, 0)) {
    if (entry.slot() >= slot_of(first) + kColumnSlots) break;
    count += entry.key() == key ? 1 : 0;
  }
  return count;
}

void write_sparse_cell(storage::Fork& fork, storage::TableId table, uint64_t id, PropertyKeyId key,
                       std::optional<std::string_view> encoded) {
  static constexpr SparseEntry kOnlyEnd{UINT32_MAX, sizeof(SparseEntry)};
  SparsePage page(fork.reader(), table, id);
  if (page.entries().empty()) page = SparsePage({reinterpret_cast<const char*>(&kOnlyEnd), sizeof(kOnlyEnd)});
  const std::optional<std::string_view> old = page.find(id, key);
  if (old == encoded) return;
  const size_t count = page.entries().size() + (encoded ? 1 : 0) - (old ? 1 : 0);
  if (count == 0) return fork.erase(table, block_of(id));

  const size_t at = page.entries().size() - page.from(id, key).size();
  const SparseEntry entry{sparse_cell(id, key), page.entries().data()[at].offset};
  std::string image(page.bytes());
  image.replace(entry.offset, old.value_or("").size(), encoded.value_or(""));
  image.replace(at * sizeof(entry), old ? sizeof(entry) : 0, reinterpret_cast<const char*>(&entry),
                encoded ? sizeof(entry) : 0);
  // Both wrap when negative, as do the additions.
  const auto entries_growth = static_cast<uint32_t>((count - page.entries().size()) * sizeof(entry));
  const auto growth = static_cast<uint32_t>(image.size() - page.bytes().size());
  auto* entries = reinterpret_cast<SparseEntry*>(image.data());
  const size_t first_moved = encoded ? at + 1 : at;
  for (size_t i = 0; i <= count; ++i) entries[i].offset += i < first_moved ? entries_growth : growth;
  GRAFT_DCHECK(std::ranges::is_sorted(entries, entries + count + 1, {}, &SparseEntry::offset) &&
               entries[count].offset == image.size());
  fork.put(table, block_of(id), image);
}

}  // namespace graft::graph
