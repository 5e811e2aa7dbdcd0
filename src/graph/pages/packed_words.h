#pragma once

// Integers as a base and a fixed number of bits each, lowest bit first, read where they lie.
//
// A value is read with the 8 bytes that end with its last bit. So nothing is read behind the array, but it must have at
// least 7 bytes of its page before it.

#include <bit>
#include <cstdint>
#include <cstring>
#include <span>

namespace graft::graph {

// The size of the page file's smallest extent. Packing a page below this size saves no disk space.
inline constexpr size_t kSmallPageBytes = 224;

class PackedWords {
 public:
  static constexpr uint32_t kMaxNarrowWidth = 56;  // the only greater width is 64
  static constexpr uint32_t kUnpackedAtOnce = 64;

  static constexpr uint32_t width_for(uint64_t largest) {
    const auto width = static_cast<uint32_t>(std::bit_width(largest | 1));
    return width <= kMaxNarrowWidth ? width : 64;
  }
  static constexpr size_t bytes(size_t count, uint32_t width) { return (count * width + 63) / 64 * 8; }

  PackedWords(const void* data, uint32_t width, uint64_t base = 0)
      : data_(static_cast<const char*>(data)), base_(base), width_(width) {}

  [[gnu::always_inline]] uint64_t operator[](uint32_t i) const { return base_ + (window(i) >> shift(i) & mask()); }
  const char* address(uint32_t i) const { return data_ + last_bit(i) / 8; }  // to prefetch
  bool holds(uint64_t value) const { return value - base_ <= mask(); }
  // Unpacks kUnpackedAtOnce values. `first` must be a multiple of kUnpackedAtOnce.
  void unpack(uint32_t first, uint64_t* out) const;

  // set() and assign() write to the array, so its page must be writable. The values must fit the width.
  void set(uint32_t i, uint64_t value) const {
    const uint64_t bits = (window(i) & ~(mask() << shift(i))) | (value - base_) << shift(i);
    std::memcpy(const_cast<char*>(address(i)) - 7, &bits, sizeof(bits));
  }
  void assign(std::span<const uint64_t> values) const;  // writes bytes(values.size(), width)

 private:
  [[gnu::always_inline]] uint32_t last_bit(uint32_t i) const { return i * width_ + width_ - 1; }
  [[gnu::always_inline]] uint32_t shift(uint32_t i) const { return last_bit(i) % 8 + 57 - width_; }
  [[gnu::always_inline]] uint64_t mask() const { return ~uint64_t{0} >> (64 - width_); }
  [[gnu::always_inline]] uint64_t window(uint32_t i) const {
    uint64_t bits = 0;
    std::memcpy(&bits, data_ + last_bit(i) / 8 - 7, sizeof(bits));
    return bits;
  }

  const char* data_;
  uint64_t base_;
  uint32_t width_;
};

// Counts the set bits of `word` below position `bit`.
inline uint32_t bits_below(uint64_t word, uint32_t bit) {
  return static_cast<uint32_t>(std::popcount(word & ((uint64_t{1} << bit) - 1)));
}

}  // namespace graft::graph
