#include "graph/pages/symbol_table.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <vector>

#include <absl/container/fixed_array.h>
#include <absl/container/flat_hash_map.h>
#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#endif

#include "base/check.h"
#include "base/codec.h"
#include "base/mutex.h"
#include "graph/pages/stored_value.h"

namespace graft::graph {

// See fsst/src/lib.rs.
extern "C" {
struct FsstBytes {
  const char* data;
  size_t size;
};
void graft_fsst_train(const FsstBytes* sample, size_t count, SymbolTable* out);
size_t graft_fsst_decode(const SymbolTable* table, FsstBytes codes, char* out, size_t room);
}

namespace {

// ASan does not see the accesses of Rust code. Reading a buffer's first invalid byte here makes ASan report that byte.
void check_fsst_buffer([[maybe_unused]] std::string_view bytes) {
#ifdef __SANITIZE_ADDRESS__
  if (void* invalid = __asan_region_is_poisoned(const_cast<char*>(bytes.data()), bytes.size())) [[maybe_unused]]
    const char byte = *static_cast<volatile char*>(invalid);
#endif
}

FsstBytes fsst_bytes(std::string_view bytes) {
  check_fsst_buffer(bytes);
  return {bytes.data(), bytes.size()};
}

}  // namespace

// Finds the longest symbol at each place of a text, as the library's encoder does. That one takes 170 KB, so a row with
// dozens of texts misses the processor's caches at most symbols. This one takes about 4 KB.
class TextEncoder {
 public:
  static constexpr size_t kPadding = sizeof(uint64_t);

  explicit TextEncoder(const SymbolTable& table) {
    singles_.fill(SymbolTable::kEscape);
    uint16_t rows = 1, columns = 1;  // the first row and the first column stay empty
    for (uint8_t code = 0; code < table.count; ++code) {
      if (table.lengths[code] != 2) continue;
      const uint64_t symbol = table.symbols[code];
      if (rows_[symbol & 0xff] == 0) rows_[symbol & 0xff] = rows++;
      if (columns_[symbol >> 8 & 0xff] == 0) columns_[symbol >> 8 & 0xff] = static_cast<uint8_t>(columns++);
    }
    for (uint16_t& row : rows_) row = static_cast<uint16_t>(row * columns);
    pairs_.assign(size_t{rows} * columns, SymbolTable::kEscape);
    for (uint8_t code = 0; code < table.count; ++code) {
      const uint64_t symbol = table.symbols[code];
      if (table.lengths[code] == 1) singles_[symbol & 0xff] = code;
      else if (table.lengths[code] == 2) pairs_[pair_place(symbol)] = code;
      else longer_[longer_place(symbol)] = code;
    }
  }

  // Reads up to kPadding bytes behind the text. `out` needs twice the text's size. Returns the number of codes.
  size_t encode(const SymbolTable& table, std::string_view text, char* out) const {
    size_t count = 0;
    for (size_t at = 0; at < text.size();) {
      uint64_t word = 0;
      std::memcpy(&word, text.data() + at, sizeof(word));
      const size_t left = text.size() - at;
      uint8_t code = longer_[longer_place(word)];
      size_t length = table.lengths[code];
      if (length == 0 || length > left || (word ^ table.symbols[code]) << (64 - 8 * length) != 0) {
        code = pairs_[pair_place(word)];
        length = 2;
        if (code == SymbolTable::kEscape || left < 2) {
          code = singles_[word & 0xff];
          length = 1;
        }
      }
      out[count] = static_cast<char>(code);
      out[count + 1] = static_cast<char>(word);
      count += code == SymbolTable::kEscape ? 2 : 1;
      at += length;
    }
    return count;
  }

 private:
  static constexpr size_t kLongerPlaces = 2048;

  size_t pair_place(uint64_t word) const { return rows_[word & 0xff] + columns_[word >> 8 & 0xff]; }
  // The library's training gives no two symbols the same place under this hash. A clash would only cost compression.
  static size_t longer_place(uint64_t word) {
    const uint64_t prefix = word & 0xffffff;
    return (prefix * 2971215073 ^ prefix >> 15) % kLongerPlaces;
  }

  std::array<uint8_t, 256> singles_{}, columns_{};
  std::array<uint16_t, 256> rows_{};
  std::vector<uint8_t> pairs_;  // a row for each first byte of a symbol of two bytes, a column for each second byte
  std::array<uint8_t, kLongerPlaces> longer_{};  // a free place names code 0, which encode() tests like any other
};

namespace {

// Encoders are found by their symbols, so roots and forks that give the same number to different tables cannot be
// confused.
class EncoderCache {
 public:
  std::shared_ptr<const TextEncoder> encoder_for(const SymbolTable& table) {
    const MutexLock lock(mutex_);
    if (const auto found = encoders_.find(table.checksum); found != encoders_.end()) return found->second;
    if (encoders_.size() == kEntries) encoders_.clear();
    return encoders_.emplace(table.checksum, std::make_shared<const TextEncoder>(table)).first->second;
  }

 private:
  static constexpr size_t kEntries = 2048;

  Mutex mutex_;
  absl::flat_hash_map<uint64_t, std::shared_ptr<const TextEncoder>> encoders_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

const SymbolTable* find_symbol_table(const storage::PageReader& reader, const ColumnId& column, uint32_t number) {
  if (number == 0 || number > kMaxSymbolTables) return nullptr;
  const storage::PageView page = reader.page(column.symbol_tables(), symbol_table_page(column, number));
  return page.size() == sizeof(SymbolTable) ? reinterpret_cast<const SymbolTable*>(page.data()) : nullptr;
}

SymbolTable train_symbol_table(std::span<const std::string_view> sample) {
  GRAFT_CHECK(!sample.empty());
  std::vector<FsstBytes> texts;
  for (const std::string_view text : sample) texts.push_back(fsst_bytes(text));
  SymbolTable table;
  graft_fsst_train(texts.data(), texts.size(), &table);
  if (std::ranges::max(table.lengths) > sizeof(uint64_t)) table = {};  // the decoder relies on that bound
  table.checksum = checksum64({reinterpret_cast<const char*>(&table), offsetof(SymbolTable, checksum)});
  return table;
}

std::string_view compressible_bytes(std::string_view encoded) {
  if (encoded.size() > kMaxCompressibleBytes) return {};
  if (const std::optional<std::string_view> text = StoredValue{encoded}.text()) return *text;
  ByteReader in(encoded);
  const bool is_list = in.u8() == static_cast<uint8_t>(ValueType::kList) && in.varint() != 0;
  return is_list && in.u8() == static_cast<uint8_t>(ValueType::kString) ? encoded : std::string_view();
}

bool CompressedValue::decompress(const SymbolTable& table, char* out) const {
  check_fsst_buffer({out, plain_size_ + kSlack});
  return graft_fsst_decode(&table, fsst_bytes(codes_), out, plain_size_ + kSlack) == plain_size_;
}

std::string CompressedValue::plain_encoding(const SymbolTable& table) const {
  std::string encoded;
  if (is_string()) {
    encoded.push_back(static_cast<char>(ValueType::kString));
    ByteWriter(&encoded).varint(plain_size_);
  }
  const size_t head = encoded.size();
  encoded.resize(head + plain_size_ + kSlack);
  GRAFT_CHECK(decompress(table, encoded.data() + head));
  encoded.resize(head + plain_size_);
  return encoded;
}

ValueCompressor::ValueCompressor(const SymbolTable& table) : table_(table) {
  static auto* const cache = new EncoderCache;  // never destroyed, since threads may outlive main()
  encoder_ = cache->encoder_for(table);
}

void ValueCompressor::append_codes(std::string_view text, std::string* out) const {
  absl::FixedArray<char, 2048> buffer(3 * text.size() + TextEncoder::kPadding);
  char* const codes = std::fill_n(std::ranges::copy(text, buffer.data()).out, TextEncoder::kPadding, '\0');
  out->append(codes, encoder_->encode(table_, {buffer.data(), text.size()}, codes));
}

void ValueCompressor::try_compress(std::string* encoded) const {
  const std::string_view text = compressible_bytes(*encoded);
  if (text.empty()) return;
  const uint8_t form = StoredValue{*encoded}.text() ? CompressedValue::kString : CompressedValue::kList;
  std::string compressed(1, static_cast<char>(form + table_.number));
  ByteWriter(&compressed).varint(text.size());
  append_codes(text, &compressed);
  if (8 * compressed.size() > 7 * encoded->size()) return;
  // Decoding costs a fraction of encoding, and keeps any fault of the encoder out of the pages.
  absl::FixedArray<char, 1024> decoded(text.size() + CompressedValue::kSlack);
  if (!CompressedValue(compressed).decompress(table_, decoded.data())) return;
  if (std::string_view(decoded.data(), text.size()) == text) *encoded = std::move(compressed);
}

uint32_t ValueCompressor::permille(std::span<const std::string_view> sample) const {
  size_t plain_bytes = 0;
  std::string codes;
  for (const std::string_view text : sample) {
    plain_bytes += text.size();
    append_codes(text, &codes);
  }
  return static_cast<uint32_t>(1000 * codes.size() / std::max<size_t>(plain_bytes, 1));
}

}  // namespace graft::graph
