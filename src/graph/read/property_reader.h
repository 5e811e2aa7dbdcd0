#pragma once

// Reads one property of many entities into a plain array.

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/text_arena.h"
#include "graph/pages/column.h"
#include "graph/read/view.h"

namespace graft::graph {

class TextComparer;

// A short string in one word: its address, with its length in the upper 16 bits.
inline constexpr size_t kMaxWordStringBytes = 512;
inline uint64_t string_word(std::string_view text) {
  return reinterpret_cast<uintptr_t>(text.data()) | uint64_t{text.size()} << 48;
}
inline std::string_view word_string(uint64_t word) {
  // NOLINTNEXTLINE(performance-no-int-to-ptr): see string_word()
  return {reinterpret_cast<const char*>(word & ((uint64_t{1} << 48) - 1)), word >> 48};
}

// Remembers where the pages are, so that a value at a random place costs one cache miss, as in an array.
class PropertyReader {
 public:
  // strings: return short strings, which point into the pages. With read(), that is only for a view of an
  // immutable version, since a transaction changes its pages.
  PropertyReader(const GraphView& view, EntityKind kind, PropertyKeyId key, bool strings);

  // Sets words[i] to the bits (column_format.h) or the string_word() of the value of ids[i]. If any value is null,
  // *nulls gets a flag for each id; otherwise it is left empty. Returns the common type of the non-null values. Returns
  // kNull if their types differ or do not fit into a word; the caller must then read the values from the view.
  // Compressed strings are decoded into `texts`, and do not fit without that arena.
  ValueType read(std::span<const uint64_t> ids, uint64_t* words, std::vector<uint8_t>* nulls,
                 TextArena* texts = nullptr);
  // Sets results[i] to whether the comparison holds for the value of ids[i], and *nulls like read() where the result is
  // null. Takes values of any type and size, in any view, and decodes no text. Fastest in a reader of strings.
  void compare(std::span<const uint64_t> ids, const TextComparer& text, uint64_t* results, std::vector<uint8_t>* nulls);
  // Sets present[i] to whether ids[i] has the property, without reading values. Returns false in a restricted view.
  bool read_presence(std::span<const uint64_t> ids, uint64_t* present) const;

 private:
  struct Page {
    uint64_t tag = ~uint64_t{0};  // the page number; the lowest byte describes the contents of all its slots
    const ColumnHeader* header = nullptr;
  };
  struct Packing {  // a copy from the page's header, which would be a cache miss of its own
    uint64_t base = 0;
    uint32_t width = 0;
  };
  struct OtherTables {  // for values without a column page
    storage::TableReader rows, sparse;
  };
  enum class Cell : uint8_t { kValue, kNull, kUnfit };

  bool read_words(std::span<const uint64_t> ids, uint64_t* words, std::vector<uint8_t>* nulls);
  bool compare_words(uint64_t* words, size_t count, const TextComparer& text);
  void grow_cache();
  void prefetch_cells(std::span<const uint64_t> ids) const;
  bool read_range(std::span<const uint64_t> ids, size_t begin, size_t end, uint64_t* words,
                  std::vector<uint8_t>* nulls);
  size_t read_packed(std::span<const uint64_t> ids, size_t place, uint64_t* words) const;
  PackedWords words_at(size_t place) const;
  void load(std::span<const uint64_t> ids, size_t at, size_t place);
  Cell read_cell(const ColumnHeader* header, uint64_t id, uint64_t* word);
  bool read_string(std::string_view cell, uint64_t* word);
  bool decompress(std::span<uint64_t> words, TextArena* texts);
  ColumnReader& column();
  const OtherTables& other_tables();
  SparsePage sparse_page(uint64_t id) { return SparsePage(other_tables().sparse.page(block_of(id))); }
  Cell read_encoded(std::optional<std::string_view> encoded, uint64_t* word);
  bool accepts(ValueType type);

  const GraphView& view_;
  const EntityKind kind_;
  const PropertyKeyId key_;
  const bool strings_;
  ValueType type_ = ValueType::kNull;  // the type of the values that were read last
  std::vector<Page> pages_;            // a direct-mapped cache, which grows while it misses often
  std::vector<Packing> packings_;      // parallel to pages_, once packed pages have been read
  storage::TableReader table_;
  std::optional<OtherTables> other_tables_;  // set when the current call first needs those tables
  std::optional<ColumnReader> column_;       // likewise, for parts and symbol tables
  bool has_compressed_ = false;              // the current call has met a compressed string
  storage::PageNo loaded_last_ = 0;
  size_t consecutive_loads_ = 0;        // of pages that each follow the page loaded before
  size_t misses_ = 0, prefetched_ = 0;  // counted within the current call
  size_t misses_since_growth_ = 0;      // in the calls that missed often
};

}  // namespace graft::graph
