#include "graph/read/property_reader.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "base/work_meter.h"
#include "graph/pages/column_parts.h"
#include "graph/pages/row.h"
#include "graph/pages/symbol_table.h"
#include "graph/pages/text_comparer.h"
#include "graph/read/restricted_reads.h"
#include "graph/value/date_time_word.h"

namespace graft::graph {

namespace {

// Values for the lowest byte of Page::tag. kPacked is combined with a ValueType; the other values replace the type.
constexpr uint64_t kNotFull = 0xff, kFullOfCells = 0xfe, kInRows = 0xfd, kInSparse = 0xfc, kPacked = 0x40;
constexpr uint64_t kInParts = 0xfb;
// Marks a word that still refers to a compressed cell. Decoding comes last, since a later value may prove unfit.
constexpr uint64_t kCompressedWord = uint64_t{1} << 63;
constexpr size_t kIdsPerPrefetch = 128;
constexpr size_t kComparedBytesPerStep = 256;
constexpr size_t kPrefetchedBytes = sizeof(ColumnHeader) + kColumnSlots * sizeof(uint64_t);
constexpr size_t kMaxCachedPages = size_t{1} << 18;
// Scattered ids in ascending order often fall into two adjacent pages by chance. Only a longer run of pages is a scan.
constexpr size_t kLoadsOfScan = 3;

static_assert(kMaxWordStringBytes >= kMaxInlineBytes);

constexpr uint64_t page_tag(uint64_t id, uint64_t type) { return (id & ~uint64_t{kColumnSlots - 1}) | type; }

constexpr bool is_packed_tag(uint64_t tag) { return (tag & 0xc0) == kPacked; }

// The encoded value in an undivided variable page. Empty if the value is long.
inline std::string_view inline_cell(const ColumnHeader* header, uint32_t position) {
  const uint16_t offset = cell_offsets(header)[position];
  if (offset == kLongCell) return {};
  const char* const cell = reinterpret_cast<const char*>(header) + offset;
  uint16_t length = 0;
  std::memcpy(&length, cell, sizeof(length));
  return {cell + sizeof(length), length};
}

bool is_compressed_word(uint64_t word) { return (word & kCompressedWord) != 0; }
CompressedValue compressed_value(uint64_t word) { return CompressedValue(word_string(word & ~kCompressedWord)); }

// Decodes the first words, as far as they use this table, and returns their number. The strings are decoded as one,
// because the decoder mispredicts several branches at the end of each input.
size_t decompress_first(std::span<uint64_t> words, const SymbolTable& symbols, TextArena* texts) {
  constexpr size_t kPlainBytesAtOnce = 4096;
  std::array<char, kPlainBytesAtOnce + kMaxWordStringBytes> codes;
  size_t count = 0, code_bytes = 0, plain_bytes = 0;
  uint64_t last_cell = 0, last_text = 0;  // the rows of one entity follow one another, and share one text
  for (; count < words.size() && plain_bytes < kPlainBytesAtOnce; ++count) {
    if (!is_compressed_word(words[count])) continue;
    if (words[count] != last_cell) {
      last_cell = words[count];
      const CompressedValue value = compressed_value(last_cell);
      if (value.table_number() != symbols.number) break;
      GRAFT_CHECK(value.codes().size() <= value.plain_size());
      code_bytes += value.codes().copy(codes.data() + code_bytes, value.codes().size());
      last_text = kCompressedWord | uint64_t{value.plain_size()} << 48 | plain_bytes;  // an offset as its address
      plain_bytes += value.plain_size();
    }
    words[count] = last_text;
  }
  char* const text = texts->allocate(plain_bytes, CompressedValue::kSlack);
  GRAFT_CHECK(count != 0 && CompressedValue({codes.data(), code_bytes}, plain_bytes).decompress(symbols, text));
  for (uint64_t& word : words.first(count))
    word += is_compressed_word(word) ? reinterpret_cast<uintptr_t>(text) - kCompressedWord : 0;
  return count;
}

}  // namespace

// Returns false unless the cell holds a short string. A plain string has its type, its length in one or two bytes, and
// the text.
inline bool PropertyReader::read_string(std::string_view cell, uint64_t* word) {
  if (cell.empty()) return false;
  if (cell[0] == static_cast<char>(ValueType::kString)) [[likely]] {
    cell.remove_prefix((cell[1] & 0x80) != 0 ? 3 : 2);
    *word = string_word(cell);
    return true;
  }
  if (!CompressedValue::is_one(cell)) return false;
  const CompressedValue value(cell);
  *word = string_word(cell) | kCompressedWord;
  has_compressed_ = true;
  return value.is_string() && value.plain_size() <= kMaxWordStringBytes;
}

bool PropertyReader::decompress(std::span<uint64_t> words, TextArena* texts) {
  while (true) {
    words = {std::ranges::find_if(words, is_compressed_word), words.end()};
    if (words.empty()) return true;
    const SymbolTable* const symbols = column().symbol_table(compressed_value(words.front()).table_number());
    if (symbols == nullptr) return false;
    words = words.subspan(decompress_first(words, *symbols, texts));
  }
}

inline ColumnReader& PropertyReader::column() {
  return column_ ? *column_ : column_.emplace(view_.reader(), view_.meta().generation, kind_, key_);
}

PropertyReader::PropertyReader(const GraphView& view, EntityKind kind, PropertyKeyId key, bool strings)
    : view_(view), kind_(kind), key_(key), strings_(strings), pages_(1) {}

ValueType PropertyReader::read(std::span<const uint64_t> ids, uint64_t* words, std::vector<uint8_t>* nulls,
                               TextArena* texts) {
  if (view_.restriction() != nullptr || key_ >= kMaxPropertyKeys) return ValueType::kNull;
  view_.record_property_reads(kind_, ids, key_);
  if (!read_words(ids, words, nulls)) return ValueType::kNull;
  if (has_compressed_ && (texts == nullptr || !decompress({words, ids.size()}, texts))) return ValueType::kNull;
  return type_ == ValueType::kNull ? ValueType::kInteger : type_;
}

void PropertyReader::compare(std::span<const uint64_t> ids, const TextComparer& text, uint64_t* results,
                             std::vector<uint8_t>* nulls) {
  GRAFT_CHECK(key_ < kMaxPropertyKeys);
  view_.record_property_reads(kind_, ids, key_);
  const RestrictedReads* const restriction = view_.restriction();
  const bool fit = restriction == nullptr && read_words(ids, results, nulls);
  if (fit && (type_ == ValueType::kString || type_ == ValueType::kNull) && compare_words(results, ids.size(), text))
    return;
  nulls->assign(ids.size(), 0);
  ColumnReader column(view_.reader(), view_.meta().generation, kind_, key_);
  for (size_t i = 0; i < ids.size(); ++i) {
    if (i % ColumnReader::kPrefetchIds == 0) column.prefetch(ids.subspan(i));
    WorkMeter::steps(1 + text.size() / kComparedBytesPerStep);
    const bool is_visible = ids[i] <= kMaxEntityId && (!restriction || restriction->sees_property(kind_, ids[i], key_));
    const std::optional<bool> result = is_visible ? text.test(column.stored(ids[i])) : std::nullopt;
    (*nulls)[i] = result ? 0 : 1;
    results[i] = result.value_or(false) ? 1 : 0;
  }
  if (std::ranges::count(*nulls, 1) == 0) nulls->clear();
}

// Replaces the words of strings by their results. Returns false if a symbol table is damaged.
bool PropertyReader::compare_words(uint64_t* __restrict words, size_t count, const TextComparer& text) {
  if (!has_compressed_) {
    for (size_t i = 0; i < count; ++i) words[i] = text.accepts(word_string(words[i])) ? 1 : 0;
    return true;
  }
  const SymbolTable* symbols = nullptr;
  for (size_t i = 0; i < count; ++i) {
    if (!is_compressed_word(words[i])) {
      words[i] = text.accepts(word_string(words[i])) ? 1 : 0;
      continue;
    }
    const CompressedValue value = compressed_value(words[i]);
    if (symbols == nullptr || symbols->number != value.table_number()) {
      symbols = column().symbol_table(value.table_number());
      if (symbols == nullptr) return false;
    }
    words[i] = text.accepts(value, *symbols) ? 1 : 0;
  }
  return true;
}

// Leaves compressed strings as they are. Returns false if the values do not fit into words of one type.
bool PropertyReader::read_words(std::span<const uint64_t> ids, uint64_t* words, std::vector<uint8_t>* nulls) {
  if (!view_.is_version()) pages_[0] = {};
  table_ = view_.reader().table(column_table(view_.meta().generation, kind_, key_));
  other_tables_.reset();
  column_.reset();
  has_compressed_ = false;
  misses_ = prefetched_ = 0;
  const bool scattered = pages_.size() > 1;
  const size_t step = scattered ? kIdsPerPrefetch : ids.size();
  for (size_t begin = 0; begin < ids.size(); begin += step) {
    const size_t end = std::min(ids.size(), begin + step);
    if (scattered) prefetch_cells(ids.subspan(begin, end - begin));
    if (!read_range(ids, begin, end, words, nulls)) return false;
  }
  if (misses_ >= 32 && misses_ * 64 > ids.size() && view_.is_version()) grow_cache();
  return true;
}

// Clearing a larger cache takes time too. The cache therefore grows only after it has missed once for each of its
// entries, so that a statement that reads a few thousand values does not clear megabytes.
void PropertyReader::grow_cache() {
  misses_since_growth_ += misses_;
  const size_t most_pages = std::min<size_t>(std::bit_ceil(column_page(view_.id_limit(kind_)) + 1), kMaxCachedPages);
  if (misses_since_growth_ < pages_.size() || pages_.size() >= most_pages) return;
  pages_.assign(std::min(pages_.size() * 8, most_pages), Page());
  misses_since_growth_ = 0;
}

bool PropertyReader::read_presence(std::span<const uint64_t> ids, uint64_t* present) const {
  if (view_.restriction() != nullptr || key_ >= kMaxPropertyKeys) return false;
  view_.record_property_reads(kind_, ids, key_);
  ColumnReader column(view_.reader(), view_.meta().generation, kind_, key_);
  for (size_t i = 0; i < ids.size(); ++i) present[i] = ids[i] <= kMaxEntityId && column.has(ids[i]) ? 1 : 0;
  return true;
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
  each_known([&](const Page& page, uint32_t slot) {
    if (is_packed_tag(page.tag))
      return __builtin_prefetch(words_at(static_cast<size_t>(&page - pages_.data())).address(slot));
    const char* const slots = reinterpret_cast<const char*>(page.header + 1);
    __builtin_prefetch(slots + slot * (strings ? sizeof(uint16_t) : sizeof(uint64_t)));
    if (static_cast<uint8_t>(page.tag) == kNotFull) __builtin_prefetch(page.header);
  });
  if (!strings) return;
  const ColumnId column{view_.meta().generation, kind_, key_};
  const storage::TableReader parts = view_.reader().table(column.parts());
  each_known([&](const Page& page, uint32_t slot) {
    if (static_cast<uint8_t>(page.tag) == kInParts)
      return parts.fetch(parts.entry(part_page(column, part_of(page.header, page.tag - kInParts + slot).first_id)));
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
  // Scattered ids change the page at random, and a loop for each page would mispredict its end.
  const auto read_known_pages = [&](size_t i) {
    const Page* const pages = pages_.data();
    const size_t mask = pages_.size() - 1;
    const auto type = static_cast<uint64_t>(type_);
    for (; i < end; ++i) {
      const uint64_t id = ids[i];
      const size_t place = column_page(id) & mask;
      if (pages[place].tag == page_tag(id, type)) words[i] = fixed_slots(pages[place].header)[column_slot(id)];
      else if (pages[place].tag == page_tag(id, kPacked | type)) words[i] = words_at(place)[column_slot(id)];
      else break;
    }
    return i;
  };
  for (size_t i = begin; i < end;) {
    const uint64_t id = ids[i];
    const size_t place = column_page(id) & (pages_.size() - 1);
    const Page& page = pages_[place];
    if (id <= kMaxEntityId && column_page(page.tag) != column_page(id)) load(ids, i, place);
    const ColumnHeader* const header = page.header;
    const auto in_page = [&] { return i < end && column_page(ids[i]) == column_page(id); };
    if (page.tag == page_tag(id, static_cast<uint64_t>(type_))) {
      for (; in_page(); ++i) words[i] = fixed_slots(header)[column_slot(ids[i])];
      i = read_known_pages(i);
    } else if (page.tag == page_tag(id, kPacked | static_cast<uint64_t>(type_))) {
      i += read_packed(ids.subspan(i, end - i), place, words + i);
      i = read_known_pages(i);
    } else if (page.tag == page_tag(id, kFullOfCells) && type_ == ValueType::kString) {
      // The loop also crosses into other cached pages, because scattered ids change the page in every row.
      const Page* const pages = pages_.data();
      const size_t mask = pages_.size() - 1;
      for (; i < end; ++i) {
        const Page& cached = pages[column_page(ids[i]) & mask];
        if (cached.tag != page_tag(ids[i], kFullOfCells)) break;
        if (!read_string(inline_cell(cached.header, column_slot(ids[i])), &words[i])) return false;
      }
    } else if (page.tag == page_tag(id, kInParts)) {
      for (; in_page(); ++i) {
        if (!accept(read_cell(header, ids[i], &words[i]), i)) return false;
      }
    } else if (page.tag == page_tag(id, kInRows)) {
      const storage::TableReader rows = other_tables().rows;
      for (; in_page(); ++i) {
        if (!accept(read_encoded(find_in_row(rows.page(row_page(ids[i])), ids[i], key_), &words[i]), i)) return false;
      }
    } else if (page.tag == page_tag(id, kInSparse)) {
      const SparsePage sparse = sparse_page(id);
      for (; in_page(); ++i) {
        if (!accept(read_encoded(sparse.find(ids[i], key_), &words[i]), i)) return false;
      }
    } else {
      if (!accept(id > kMaxEntityId ? Cell::kNull : read_cell(header, id, &words[i]), i)) return false;
      ++i;
    }
  }
  return true;
}

inline PackedWords PropertyReader::words_at(size_t place) const {
  return {pages_[place].header + 1, packings_[place].width, packings_[place].base};
}

// Reads the first ids, as far as they are in the full page at that place of the cache. Returns their number.
inline size_t PropertyReader::read_packed(std::span<const uint64_t> ids, size_t place, uint64_t* words) const {
  constexpr uint32_t kAtOnce = PackedWords::kUnpackedAtOnce;
  const PackedWords packed = words_at(place);
  const uint64_t first = ids[0];
  size_t i = 0;
  for (; first % kAtOnce == 0 && i + kAtOnce <= ids.size() && column_slot(first) + i < kColumnSlots; i += kAtOnce) {
    if (ids[i + kAtOnce - 1] != first + i + kAtOnce - 1) break;
    uint64_t differences = 0;
    for (size_t k = i; k < i + kAtOnce; ++k) differences |= ids[k] ^ (first + k);
    if (differences != 0) break;
    packed.unpack(column_slot(first + i), words + i);  // as in a scan
  }
  for (; i < ids.size() && column_page(ids[i]) == column_page(first); ++i) words[i] = packed[column_slot(ids[i])];
  return i;
}

void PropertyReader::load(std::span<const uint64_t> ids, size_t at, size_t place) {
  ++misses_;
  const storage::PageNo no = column_page(ids[at]);
  consecutive_loads_ = std::exchange(loaded_last_, no) == no - 1 ? consecutive_loads_ + 1 : 0;
  if (consecutive_loads_ >= kLoadsOfScan) {  // the processor's own prefetching stops at each page
    const uint64_t* const entry = table_.entry(no + 1);
    const char* const next = table_.peek(entry);
    const size_t size = next == nullptr ? 0 : std::min<size_t>(storage::slot_length_field(*entry), kPrefetchedBytes);
    for (size_t offset = 0; offset < size; offset += 64) __builtin_prefetch(next + offset);
  } else if (at >= prefetched_ && at + 1 < ids.size()) {
    view_.prefetch_property(kind_, ids.subspan(at), key_);
    prefetched_ = at + ColumnReader::kPrefetchIds;
  }
  const storage::PageView bytes = table_.page(no);
  const ColumnHeader* header = bytes.data() == nullptr ? nullptr : header_of(bytes);
  uint64_t contents = kNotFull;
  if (header == nullptr) {
    const SparsePage sparse = sparse_page(ids[at]);
    if (has_rows(other_tables().rows, no)) contents = sparse.count(no, key_) != 0 ? kInSparse : kInRows;
    else if (!sparse.entries().empty()) contents = kInSparse;
  } else if (header->is_divided()) {
    contents = kInParts;
  } else if (header->valid_count == kColumnSlots && header->width != 0) {
    contents = kPacked | static_cast<uint64_t>(header->type);
    packings_.resize(pages_.size());
    packings_[place] = {header->minimum, header->width};
  } else if (header->valid_count == kColumnSlots && (header->variable != 0 || header->exceptions == 0)) {
    contents = header->variable != 0 ? kFullOfCells : static_cast<uint64_t>(header->type);
  }
  pages_[place] = {page_tag(ids[at], contents), header};
}

// After a change of type the next call expects the new one.
inline bool PropertyReader::accepts(ValueType type) {
  if (type == type_) [[likely]]
    return true;
  return std::exchange(type_, type) == ValueType::kNull;
}

inline PropertyReader::Cell PropertyReader::read_cell(const ColumnHeader* header, uint64_t id, uint64_t* word) {
  const uint32_t slot = column_slot(id);
  if (header == nullptr || !header->test(slot)) return Cell::kNull;
  if (header->variable == 0) {
    if (header->exceptions != 0 || !accepts(header->type)) return Cell::kUnfit;
    *word = fixed_word(header, slot);
    return Cell::kValue;
  }
  const std::string_view cell =
      header->is_divided() ? column().cell_in_part(header, id) : inline_cell(header, header->position(slot));
  if (read_string(cell, word)) return strings_ && accepts(ValueType::kString) ? Cell::kValue : Cell::kUnfit;
  // Earlier formats stored date-times in cells.
  return !cell.empty() && is_date_time(static_cast<ValueType>(cell[0])) ? read_encoded(cell, word) : Cell::kUnfit;
}

const PropertyReader::OtherTables& PropertyReader::other_tables() {
  if (other_tables_) return *other_tables_;
  const uint32_t generation = view_.meta().generation;
  return other_tables_.emplace(OtherTables{view_.reader().table(row_table(generation, kind_)),
                                           view_.reader().table(sparse_table(generation, kind_))});
}

PropertyReader::Cell PropertyReader::read_encoded(std::optional<std::string_view> encoded, uint64_t* word) {
  if (!encoded) return Cell::kNull;
  if (read_string(*encoded, word)) return strings_ && accepts(ValueType::kString) ? Cell::kValue : Cell::kUnfit;
  if (CompressedValue::is_one(*encoded)) return Cell::kUnfit;
  const Value value = StoredValue{*encoded}.decode();
  *word = value.word();
  return is_fixed(value) && accepts(value.type()) ? Cell::kValue : Cell::kUnfit;
}

}  // namespace graft::graph
