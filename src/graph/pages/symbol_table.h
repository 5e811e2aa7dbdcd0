#pragma once

// Compresses single values with FSST (Boncz, Neumann and Leis, VLDB 2020), in which a code of one byte stands for a
// symbol of up to eight bytes. A column has a few symbol tables. Each is a page that never changes while it is in use.
//
//   compressed string:  0x80 + table number | size of the text: varint | codes of the text
//   compressed list:    0xa0 + table number | size of the encoded list: varint | codes of the encoded list
//
// A compressed value names its table, so the value may move between all forms of pages.

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "graph/pages/layout.h"

namespace graft::graph {

// Tables count from 1, so that 0 can stand for none. A column that has this many tables gets no further one.
inline constexpr uint32_t kMaxSymbolTables = 31;
// Longer values stay plain. That bounds the time for which repacking a column page holds up all writers.
inline constexpr size_t kMaxCompressibleBytes = 32 << 10;

struct SymbolTable {
  static constexpr uint8_t kEscape = 255;  // the code before a byte that stands for itself

  uint64_t symbols[255] = {};
  uint8_t lengths[255] = {};
  uint8_t count = 0;
  uint64_t checksum = 0;           // of the fields above, by which the table's encoder is cached
  storage::PageNo trained_at = 0;  // the column page that gave the sample
  uint32_t number = 0;
  uint32_t sample_permille = 0;  // the sample's compressed size over its plain size
};
static_assert(sizeof(SymbolTable) == 2320);

inline storage::PageNo symbol_table_page(const ColumnId& column, uint32_t number) {
  return column.number() * (kMaxSymbolTables + 1) + number;
}

// Returns null if the table does not exist, or is damaged, which the store reports.
const SymbolTable* find_symbol_table(const storage::PageReader& reader, const ColumnId& column, uint32_t number);

// Takes about 2 ms. The sample must not be empty. Sets the symbols and their checksum.
SymbolTable train_symbol_table(std::span<const std::string_view> sample);

// The bytes of an encoded plain value that would be compressed. Empty unless the value is a string or a list of
// strings, of at most kMaxCompressibleBytes.
std::string_view compressible_bytes(std::string_view encoded);

class CompressedValue {
 public:
  static constexpr uint8_t kString = 0x80, kList = 0xa0;
  static constexpr size_t kSlack = 64;  // the decoder may write that far beyond the plain bytes

  static bool is_one(std::string_view encoded) { return !encoded.empty() && (encoded[0] & 0xc0) == kString; }
  explicit CompressedValue(std::string_view encoded) : tag_(static_cast<uint8_t>(encoded[0])) {
    size_t at = 0;
    do {
      plain_size_ |= static_cast<size_t>(encoded[at + 1] & 0x7f) << (7 * at);
    } while ((encoded[++at] & 0x80) != 0);
    codes_ = encoded.substr(at + 1);
  }
  // The concatenated codes of several strings are the codes of their concatenation.
  CompressedValue(std::string_view codes, size_t plain_size) : tag_(kString), plain_size_(plain_size), codes_(codes) {}

  std::string_view codes() const { return codes_; }
  bool is_string() const { return tag_ < kList; }
  uint32_t table_number() const { return tag_ & kMaxSymbolTables; }
  size_t plain_size() const { return plain_size_; }
  // `out` needs room for plain_size() + kSlack bytes. Returns false if the codes do not give plain_size() bytes.
  [[nodiscard]] bool decompress(const SymbolTable& table, char* out) const;
  std::string plain_encoding(const SymbolTable& table) const;  // as encode_stored() gave it

 private:
  uint8_t tag_;
  size_t plain_size_ = 0;
  std::string_view codes_;
};

class TextEncoder;

class ValueCompressor {
 public:
  explicit ValueCompressor(const SymbolTable& table);  // the table must outlive the compressor

  // Replaces an encoded plain value by its compressed form, if that saves an eighth.
  void try_compress(std::string* encoded) const;
  uint32_t permille(std::span<const std::string_view> sample) const;  // as SymbolTable::sample_permille

 private:
  void append_codes(std::string_view text, std::string* out) const;

  const SymbolTable& table_;
  std::shared_ptr<const TextEncoder> encoder_;
};

}  // namespace graft::graph
