#include "graph/read/property_reader.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "graph/pages/column_format.h"

namespace graft::graph {

namespace {

constexpr uint64_t kNotFull = 0xff;
constexpr size_t kPrefetchedLines = 33;  // a full page of words
constexpr size_t kMaxCachedPages = size_t{1} << 18;

static_assert(kMaxWordStringBytes >= kMaxInlineBytes);

constexpr uint64_t page_tag(uint64_t id, uint64_t type) { return (id & ~uint64_t{kColumnSlots - 1}) | type; }

}  // namespace

PropertyReader::PropertyReader(const GraphView& view, EntityKind kind, PropertyKeyId key, bool strings)
    : view_(view), kind_(kind), key_(key), strings_(strings), pages_(1) {}

ValueType PropertyReader::read(std::span<const uint64_t> ids, uint64_t* words, std::vector<uint8_t>* nulls) {
  if (view_.restriction() != nullptr || key_ >= kMaxPropertyKeys) return ValueType::kNull;
  view_.record_property_reads(kind_, ids, key_);
  if (!view_.is_version()) pages_[0] = {};
  table_ = view_.reader().table(column_table(view_.meta().generation, kind_, key_));
  misses_ = prefetched_ = 0;
  Page* const pages = pages_.data();
  const size_t mask = pages_.size() - 1, count = ids.size();
  auto type = static_cast<uint64_t>(type_);
  for (size_t i = 0; i < count; ++i) {
    const uint64_t id = ids[i];
    Page& page = pages[column_page(id) & mask];
    if (page.tag == page_tag(id, type)) [[likely]] {
      const uint64_t* const slots = fixed_slots(page.header);
      words[i] = slots[column_slot(id)];
      for (; i + 1 < count && column_page(ids[i + 1]) == column_page(id); ++i)
        words[i + 1] = slots[column_slot(ids[i + 1])];
      continue;
    }
    if (id <= kMaxEntityId && column_page(page.tag) != column_page(id)) load(ids, i, &page);
    const Cell cell = id > kMaxEntityId ? Cell::kNull : read_cell(page.header, column_slot(id), &words[i]);
    if (cell == Cell::kUnfit) return ValueType::kNull;
    type = static_cast<uint64_t>(type_);
    if (cell == Cell::kValue) continue;
    nulls->resize(count);
    (*nulls)[i] = 1;
    words[i] = 0;
  }
  const uint64_t id_limit = view_.id_limit(kind_);
  const bool scattered = misses_ >= 32 && misses_ * 64 > count;
  if (scattered && view_.is_version() && pages_.size() < std::min<uint64_t>(column_page(id_limit), kMaxCachedPages))
    pages_.assign(pages_.size() * 8, Page());
  return type_ == ValueType::kNull ? ValueType::kInteger : type_;
}

void PropertyReader::load(std::span<const uint64_t> ids, size_t at, Page* page) {
  ++misses_;
  const storage::PageNo no = column_page(ids[at]);
  if (std::exchange(loaded_last_, no) == no - 1) {  // a scan; the processor's own prefetching stops at each page
    const char* const next = table_.peek(table_.entry(no + 1));
    for (size_t line = 0; next != nullptr && line < kPrefetchedLines; ++line) __builtin_prefetch(next + 64 * line);
  } else if (at >= prefetched_ && at + 1 < ids.size()) {
    view_.prefetch_property(kind_, ids.subspan(at), key_);
    prefetched_ = at + ColumnReader::kPrefetchIds;
  }
  const storage::PageView bytes = table_.page(no);
  const ColumnHeader* header = bytes.data() == nullptr ? nullptr : header_of(bytes);
  const bool full =
      header != nullptr && header->variable == 0 && header->exceptions == 0 && header->valid_count == kColumnSlots;
  *page = {page_tag(ids[at], full ? static_cast<uint64_t>(header->type) : kNotFull), header};
}

// After a change of type the next call expects the new one.
inline bool PropertyReader::accepts(ValueType type) {
  if (type == type_) [[likely]]
    return true;
  return std::exchange(type_, type) == ValueType::kNull;
}

inline PropertyReader::Cell PropertyReader::read_cell(const ColumnHeader* header, uint32_t slot, uint64_t* word) {
  if (header == nullptr || !header->test(slot)) return Cell::kNull;
  if (header->variable == 0) {
    if (header->exceptions != 0 || !accepts(header->type)) return Cell::kUnfit;
    *word = fixed_slots(header)[slot];
    return Cell::kValue;
  }
  const uint16_t offset = cell_offsets(header)[slot];
  if (!strings_ || offset == kLongCell) return Cell::kUnfit;
  // The cell's length, then the encoded value: its type, its length in one or two bytes, its characters.
  const char* cell = reinterpret_cast<const char*>(header) + offset;
  if (cell[2] != static_cast<char>(ValueType::kString) || !accepts(ValueType::kString)) return Cell::kUnfit;
  uint16_t length = 0;
  std::memcpy(&length, cell, sizeof(length));
  const size_t head = (cell[3] & 0x80) != 0 ? 3 : 2;
  *word = string_word({cell + sizeof(length) + head, length - head});
  return Cell::kValue;
}

}  // namespace graft::graph
