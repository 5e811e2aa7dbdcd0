#pragma once

// Up to 128 postings of one term, in order of ids, packed so that each can be read without decoding the others.
//
//   count:u8, then as varints: first id, highest frequency, least length, bytes of positions
//   if count > 1: last id - first id (varint), bits of a length:u8, bits of a size:u8
//   four columns of bits
//   the positions of each posting
//
// The columns hold id - first id, frequency - 1, length - least length, and the size of the positions in bytes - 1.

#include <array>
#include <bitset>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace graft::graph {

inline constexpr uint32_t kBlockPostings = 128;
// Bits are read a word at a time, so this many readable bytes must follow a block.
inline constexpr size_t kBlockPadding = 8;

// These varint functions do not check bounds, so use them only on checksummed pages. Both return the address after the
// number.
inline const char* read_varint(const char* at, uint64_t* value) {
  *value = static_cast<uint8_t>(*at++);
  if (*value < 0x80) return at;
  *value &= 0x7f;
  for (uint32_t shift = 7;; shift += 7) {
    const auto byte = static_cast<uint8_t>(*at++);
    *value |= uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return at;
  }
}
inline char* write_varint(char* at, uint64_t value) {
  for (; value >= 0x80; value >>= 7) *at++ = static_cast<char>(value | 0x80);
  *at++ = static_cast<char>(value);
  return at;
}

struct PackedPosting {
  uint64_t id;
  uint32_t frequency, length;
  std::string_view positions;  // varints: the first one, then differences. Never empty
};

// A view of an encoded block. The encoded bytes must outlive the view.
class PostingBlock {
 public:
  PostingBlock() = default;
  explicit PostingBlock(const char* encoded);

  static uint32_t count_of(const char* encoded) { return static_cast<uint8_t>(*encoded); }  // without decoding
  uint32_t count() const { return count_; }
  uint64_t first_id() const { return first_id_; }
  uint64_t last_id() const { return last_id_; }
  // The highest frequency and the least length together give an upper bound of the block's scores.
  uint32_t max_frequency() const { return max_frequency_; }
  uint32_t min_length() const { return min_length_; }

  uint64_t id(uint32_t i) const { return first_id_ + bits(0, id_bits_, i); }
  uint32_t frequency(uint32_t i) const { return 1 + static_cast<uint32_t>(bits(id_bits_, frequency_bits_, i)); }
  uint32_t length(uint32_t i) const {
    return min_length_ + static_cast<uint32_t>(bits(id_bits_ + frequency_bits_, length_bits_, i));
  }
  // The first posting from `from` on whose id is at least `wanted`, or count().
  uint32_t lower_bound(uint64_t wanted, uint32_t from) const {
    if (from == count_ || id(from) >= wanted) return from;
    for (uint32_t left = count_ - from; left > 1;) {
      const uint32_t half = left / 2;
      from += id(from + half) < wanted ? half : 0;
      left -= half;
    }
    return from + 1;
  }

  // The concatenated positions of all postings, which are the last bytes of the block.
  std::string_view positions() const { return {columns_ + column_bytes(), position_bytes_}; }
  uint32_t position_bytes(uint32_t i) const {
    if (count_ == 1) return position_bytes_;
    return 1 + static_cast<uint32_t>(bits(id_bits_ + frequency_bits_ + length_bits_, size_bits_, i));
  }

  size_t column_bytes() const {
    return (size_t{count_} * (id_bits_ + frequency_bits_ + length_bits_ + size_bits_) + 7) / 8;
  }
  // Copies the columns to `to`, and reads the copy from now on. The positions become unavailable. Returns the end of
  // the copy.
  char* move_columns(char* to) {
    std::memcpy(to, columns_, column_bytes());
    columns_ = to;
    position_bytes_ = 0;
    return to + column_bytes();
  }

 private:
  // before: the widths of the earlier columns.
  uint64_t bits(uint32_t before, uint32_t width, uint32_t i) const {
    const uint32_t at = before * count_ + width * i;
    uint64_t word;
    std::memcpy(&word, columns_ + at / 8, sizeof(word));
    return (word >> (at % 8)) & ((uint64_t{1} << width) - 1);
  }

  const char* columns_ = nullptr;
  uint64_t first_id_ = 0, last_id_ = 0;
  uint32_t max_frequency_ = 0, min_length_ = 0, position_bytes_ = 0;
  uint8_t count_ = 0, id_bits_ = 0, frequency_bits_ = 0, length_bits_ = 0, size_bits_ = 0;
};

// Collects the postings of a block. The builder does not copy their positions, which must stay valid until encode().
class PostingBlockBuilder {
 public:
  bool empty() const { return count_ == 0; }
  bool full() const { return count_ == kBlockPostings || position_bytes_ >= kFullPositionBytes; }
  void add(const PackedPosting& posting) {
    postings_[count_++] = posting;
    position_bytes_ += posting.positions.size();
  }
  // An upper bound of the bytes that encode() writes.
  size_t max_bytes() const { return kMaxHeadBytes + size_t{count_} * kMaxPostingBytes + position_bytes_; }
  // Writes the block, empties the builder, and returns the end of the written bytes.
  char* encode(char* to);

 private:
  static constexpr size_t kFullPositionBytes = 8192, kMaxHeadBytes = 48, kMaxPostingBytes = 16;

  std::array<PackedPosting, kBlockPostings> postings_;
  uint32_t count_ = 0;
  size_t position_bytes_ = 0;
};

// A block together with the postings that a search must skip.
struct VisibleBlock {
  PostingBlock postings;
  std::bitset<kBlockPostings> hidden;  // postings of deleted texts, and of texts that the user may not read
};

}  // namespace graft::graph
