#include "graph/pages/symbol_table.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <vector>

#include <absl/container/fixed_array.h>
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
void* graft_fsst_new_encoder(const SymbolTable* table);
void graft_fsst_free_encoder(void* encoder);
size_t graft_fsst_encode(const void* encoder, FsstBytes text, char* out, size_t room);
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

// An encoder takes 170 KB, and 30 µs to make. Encoders are found by their symbols, so roots and forks that give the
// same number to different tables cannot be confused.
class EncoderCache {
 public:
  std::shared_ptr<void> encoder_for(const SymbolTable& table) {
    if (std::shared_ptr<void> cached = find(table.checksum)) return cached;
    std::shared_ptr<void> made(graft_fsst_new_encoder(&table), graft_fsst_free_encoder);
    const MutexLock lock(mutex_);
    // A random victim, because rows with more columns than entries would always miss a cache that drops its oldest.
    last_draw_ = last_draw_ * 6364136223846793005 + 1;
    const size_t place = used_ < kEntries ? used_++ : (last_draw_ >> 32) % kEntries;
    checksums_[place] = table.checksum;
    return encoders_[place] = made;
  }

 private:
  static constexpr size_t kEntries = 128;

  std::shared_ptr<void> find(uint64_t checksum) {
    const MutexLock lock(mutex_);
    const auto place = static_cast<size_t>(std::ranges::find(checksums_, checksum) - checksums_.begin());
    return place < used_ ? encoders_[place] : nullptr;
  }

  Mutex mutex_;
  std::array<uint64_t, kEntries> checksums_ ABSL_GUARDED_BY(mutex_) = {};
  std::array<std::shared_ptr<void>, kEntries> encoders_ ABSL_GUARDED_BY(mutex_);
  size_t used_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t last_draw_ ABSL_GUARDED_BY(mutex_) = 0;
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

bool ValueCompressor::append_codes(std::string_view text, std::string* out) const {
  if (encoder_ == nullptr) return false;
  absl::FixedArray<char, 1024> codes(2 * text.size() + sizeof(uint64_t));
  const size_t count = graft_fsst_encode(encoder_.get(), fsst_bytes(text), codes.data(), codes.size());
  if (count > codes.size()) return false;
  out->append(codes.data(), count);
  return true;
}

void ValueCompressor::try_compress(std::string* encoded) const {
  const std::string_view text = compressible_bytes(*encoded);
  if (text.empty()) return;
  const uint8_t form = StoredValue{*encoded}.text() ? CompressedValue::kString : CompressedValue::kList;
  std::string compressed(1, static_cast<char>(form + table_.number));
  ByteWriter(&compressed).varint(text.size());
  if (!append_codes(text, &compressed) || 8 * compressed.size() > 7 * encoded->size()) return;
  // The library pads a text with zeros, so a symbol that ends in zeros can match beyond the text's end. Decoding costs
  // an eighth of encoding, and keeps that fault or any other fault of the encoder out of the pages.
  absl::FixedArray<char, 1024> decoded(text.size() + CompressedValue::kSlack);
  if (!CompressedValue(compressed).decompress(table_, decoded.data())) return;
  if (std::string_view(decoded.data(), text.size()) == text) *encoded = std::move(compressed);
}

uint32_t ValueCompressor::permille(std::span<const std::string_view> sample) const {
  size_t plain_bytes = 0;
  std::string codes;
  for (const std::string_view text : sample) {
    plain_bytes += text.size();
    if (!append_codes(text, &codes)) codes += text;
  }
  return static_cast<uint32_t>(1000 * codes.size() / std::max<size_t>(plain_bytes, 1));
}

}  // namespace graft::graph
