#include "graph/pages/column_keys.h"

#include <algorithm>
#include <span>
#include <string>

namespace graft::graph {
namespace {

struct KeyMask {
  PropertyKeyId key;
  uint32_t pages;  // bit i: the key has the i-th of these column pages
};
constexpr uint32_t kPagesPerKeyMask = 32;

constexpr storage::TableId key_lists_table(uint32_t generation, EntityKind kind) {
  return table_of(generation, kind == EntityKind::kNode ? LocalTable::kNodeKeys : LocalTable::kRelationshipKeys);
}
constexpr storage::TableId key_masks_table(uint32_t generation, EntityKind kind) {
  return table_of(generation,
                  kind == EntityKind::kNode ? LocalTable::kNodeKeyMasks : LocalTable::kRelationshipKeyMasks);
}

template <class T>
std::span<const T> items_in(storage::PageView page) {
  return {reinterpret_cast<const T*>(page.data()), page.size() / sizeof(T)};
}

// Replaces `removed` items of a page, from the i-th on, by *added unless that is null.
template <class T>
void splice_items(storage::Fork& fork, storage::TableId table, storage::PageNo no, size_t i, bool removed,
                  const T* added) {
  const storage::PageView page = fork.reader().page(table, no);
  const std::string_view bytes(reinterpret_cast<const char*>(added), added == nullptr ? 0 : sizeof(T));
  if (added != nullptr && i * sizeof(T) == page.size()) {  // as for all new keys
    fork.append(table, no, bytes);
  } else if (added != nullptr && removed) {
    std::memcpy(fork.edit(table, no) + i * sizeof(T), added, sizeof(T));
  } else {
    const std::string image = std::string(page).replace(i * sizeof(T), removed ? sizeof(T) : 0, bytes);
    if (image.empty()) fork.erase(table, no);
    else fork.put(table, no, image);
  }
}

}  // namespace

ColumnKeys column_keys(const storage::PageReader& reader, uint32_t generation, EntityKind kind, storage::PageNo no) {
  const auto listed = items_in<PropertyKeyId>(reader.page(key_lists_table(generation, kind), no));
  ColumnKeys keys(listed.begin(), listed.end());
  if (!keys.empty()) return keys;
  for (const KeyMask& mask : items_in<KeyMask>(reader.page(key_masks_table(generation, kind), no / kPagesPerKeyMask)))
    if ((mask.pages >> (no % kPagesPerKeyMask) & 1) != 0) keys.push_back(mask.key);
  return keys;
}

void add_column_keys(storage::PageBatch& batch, uint32_t generation, EntityKind kind, storage::PageNo no) {
  batch.add(key_lists_table(generation, kind), no);
  batch.add(key_masks_table(generation, kind), no / kPagesPerKeyMask);
}

void list_column(storage::Fork& fork, uint32_t generation, EntityKind kind, storage::PageNo no, PropertyKeyId key,
                 bool exists, bool may_pack) {
  const storage::TableId lists = key_lists_table(generation, kind), table = key_masks_table(generation, kind);
  const auto listed = items_in<PropertyKeyId>(fork.reader().page(lists, no));
  if (!listed.empty() || (!may_pack && column_keys(fork.reader(), generation, kind, no).empty())) {
    const auto i = static_cast<size_t>(std::ranges::lower_bound(listed, key) - listed.begin());
    return splice_items(fork, lists, no, i, i < listed.size() && listed[i] == key, exists ? &key : nullptr);
  }
  const auto masks = items_in<KeyMask>(fork.reader().page(table, no / kPagesPerKeyMask));
  const auto i = static_cast<size_t>(std::ranges::lower_bound(masks, key, {}, &KeyMask::key) - masks.begin());
  const bool found = i < masks.size() && masks[i].key == key;
  const uint32_t before = found ? masks[i].pages : 0, bit = 1u << (no % kPagesPerKeyMask);
  const KeyMask mask{key, exists ? before | bit : before & ~bit};
  splice_items(fork, table, no / kPagesPerKeyMask, i, found, mask.pages != 0 ? &mask : nullptr);
}

}  // namespace graft::graph
