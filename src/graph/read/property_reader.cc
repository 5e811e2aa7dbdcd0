#include "graph/read/property_reader.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "graph/pages/column_format.h"
#include "graph/pages/row.h"

namespace graft::graph {

namespace {

constexpr uint64_t kNotFull = 0xff, kFullOfCells = 0xfe, kInRows = 0xfd;  // in a tag, instead of a type
constexpr size_t kIdsPerPrefetch = 128;
constexpr size_t kPrefetchedLines = 33;  // a full page of words
constexpr size_t kMaxCachedPages = size_t{1} << 18;

static_assert(kMaxWordStringBytes >= kMaxInlineBytes);

constexpr uint64_t page_tag(uint64_t id, uint64_t type) { return (id & ~uint64_t{kColumnSlots - 1}) | type; }

// False: the cell holds something else. It has its own length, then the encoded value: the type, the text's length in
// one or two bytes, and the text.
inline bool read_string(const ColumnHeader* header, uint32_t slot, uint64_t* word) {
  const uint16_t offset = cell_offsets(header)[slot];
  if (offset == kLongCell) return false;
  const char* const cell = reinterpret_cast<const char*>(header) + offset;
  if (cell[2] != static_cast<char>(ValueType::kString)) return false;
  uint16_t length = 0;
  std::memcpy(&length, cell, sizeof(length));
  const size_t head = (cell[3] & 0x80) != 0 ? 3 : 2;
  *word = string_word({cell + sizeof(length) + head, length - head});
  return true;
}

}  // namespace

PropertyReader::PropertyReader(const GraphView& view, EntityKind kind, PropertyKeyId key, bool strings)
    : view_(view), kind_(kind), key_(key), strings_(strings), pages_(1) {}

ValueType PropertyReader::read(std::span<const uint64_t> ids, uint64_t* words, std::vector<uint8_t>* nulls) {
  if (view_.restriction() != nullptr || key_ >= kMaxPropertyKeys) return ValueType::kNull;
  view_.record_property_reads(kind_, ids, key_);
  if (!view_.is_version()) pages_[0] = {};
  table_ = view_.reader().table(column_table(view_.meta().generation, kind_, key_));
  misses_ = prefetched_ = 0;
  const bool scattered = pages_.size() > 1;
  const size_t step = scattered ? kIdsPerPrefetch : ids.size();
  for (size_t begin = 0; begin < ids.size(); begin += step) {
    const size_t end = std::min(ids.size(), begin + step);
    if (scattered) prefetch_cells(ids.subspan(begin, end - begin));
    if (!read_range(ids, begin, end, words, nulls)) return ValueType::kNull;
  }
  const uint64_t most_pages = std::min<uint64_t>(column_page(view_.id_limit(kind_)), kMaxCachedPages);
  if (misses_ >= 32 && misses_ * 64 > ids.size() && view_.is_version() && pages_.size() < most_pages)
    pages_.assign(pages_.size() * 8, Page());
  return type_ == ValueType::kNull ? ValueType::kInteger : type_;
}

// Only in the pages that are known.
void PropertyReader::prefetch_cells(std::span<const uint64_t> ids) const {
  const auto each_known = [&](const auto& visit) {
    for (const uint64_t id : ids) {
      const Page& page = pages_[column_page(id) & (pages_.size() - 1)];
      if (column_page(page.tag) == column_page(id) && page.header != nullptr) visit(page, column_slot(id));
    }
  };
  const bool strings = type_ == ValueType::kString;
  each_known([strings](const Page& page, uint32_t slot) {
    const char* const slots = reinterpret_cast<const char*>(page.header + 1);
    __builtin_prefetch(slots + slot * (strings ? sizeof(uint16_t) : sizeof(uint64_t)));
    if (static_cast<uint8_t>(page.tag) == kNotFull) __builtin_prefetch(page.header);
  });
  if (!strings) return;
  each_known([](const Page& page, uint32_t slot) {
    const bool has_cell =
        static_cast<uint8_t>(page.tag) == kFullOfCells && cell_offsets(page.header)[slot] != kLongCell;
    if (has_cell) __builtin_prefetch(reinterpret_cast<const char*>(page.header) + cell_offsets(page.header)[slot]);
  });
}

bool PropertyReader::read_range(std::span<const uint64_t> ids, size_t begin, size_t end, uint64_t* words,
                                std::vector<uint8_t>* nulls) {
  const auto accept = [&](Cell cell, size_t at) {
    if (cell == Cell::kNull) {
      nulls->resize(ids.size());
      (*nulls)[at] = 1;
      words[at] = 0;
    }
    return cell != Cell::kUnfit;
  };
  for (size_t i = begin; i < end;) {
    const uint64_t id = ids[i];
    Page& page = pages_[column_page(id) & (pages_.size() - 1)];
    if (id <= kMaxEntityId && column_page(page.tag) != column_page(id)) load(ids, i, &page);
    const ColumnHeader* const header = page.header;
    const auto in_page = [&] { return i < end && column_page(ids[i]) == column_page(id); };
    if (page.tag == page_tag(id, static_cast<uint64_t>(type_))) {
      for (; in_page(); ++i) words[i] = fixed_slots(header)[column_slot(ids[i])];
    } else if (page.tag == page_tag(id, kFullOfCells) && type_ == ValueType::kString) {
      for (; in_page(); ++i) {
        if (!read_string(header, column_slot(ids[i]), &words[i])) return false;
      }
    } else if (page.tag == page_tag(id, kInRows)) {
      const storage::TableReader rows = row_pages();
      for (; in_page(); ++i) {
        if (!accept(read_row_cell(rows, ids[i], &words[i]), i)) return false;
      }
    } else {
      if (!accept(id > kMaxEntityId ? Cell::kNull : read_cell(header, column_slot(id), &words[i]), i)) return false;
      ++i;
    }
  }
  return true;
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
  uint64_t contents = header == nullptr && has_rows(row_pages(), no) ? kInRows : kNotFull;
  if (header != nullptr && header->valid_count == kColumnSlots && (header->variable != 0 || header->exceptions == 0))
    contents = header->variable != 0 ? kFullOfCells : static_cast<uint64_t>(header->type);
  *page = {page_tag(ids[at], contents), header};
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
  return strings_ && read_string(header, slot, word) && accepts(ValueType::kString) ? Cell::kValue : Cell::kUnfit;
}

storage::TableReader PropertyReader::row_pages() const {
  return view_.reader().table(row_table(view_.meta().generation, kind_));
}

PropertyReader::Cell PropertyReader::read_row_cell(const storage::TableReader& rows, uint64_t id, uint64_t* word) {
  const std::optional<std::string_view> encoded = find_in_row(rows.page(row_page(id)), id, key_);
  if (!encoded) return Cell::kNull;
  const StoredValue stored{*encoded};
  if (const std::optional<std::string_view> text = stored.text()) {
    *word = string_word(*text);
    return strings_ && accepts(ValueType::kString) ? Cell::kValue : Cell::kUnfit;
  }
  const Value value = stored.decode();
  *word = fixed_bits(value);
  return is_fixed(value.type()) && accepts(value.type()) ? Cell::kValue : Cell::kUnfit;
}

}  // namespace graft::graph
