#include "graph/pages/packed_words.h"

#include <array>
#include <utility>

#include "base/check.h"

namespace graft::graph {
namespace {

// Eight values end at a whole byte, so with a constant width all offsets and shifts are constants.
template <uint32_t kWidth>
void unpack_with_width(const char* data, uint64_t base, uint64_t* out) {
  for (uint32_t i = 0; i < PackedWords::kUnpackedAtOnce; i += 8, data += kWidth) {
    const PackedWords eight(data, kWidth, base);
#pragma GCC unroll 8
    for (uint32_t k = 0; k < 8; ++k) out[i + k] = eight[k];
  }
}

template <uint32_t... kLess>
constexpr auto unpackers(std::integer_sequence<uint32_t, kLess...>) {
  return std::array{&unpack_with_width<kLess + 1>...};
}

}  // namespace

void PackedWords::unpack(uint32_t first, uint64_t* out) const {
  static constexpr auto kByWidth = unpackers(std::make_integer_sequence<uint32_t, kMaxNarrowWidth>());
  const auto unpacker = width_ == 64 ? &unpack_with_width<64> : kByWidth[width_ - 1];
  unpacker(data_ + bytes(first, width_), base_, out);
}

void PackedWords::assign(std::span<const uint64_t> values) const {
  char* out = const_cast<char*>(data_);
  uint64_t word = 0, all = 0;
  uint32_t used = 0;  // bits of the word
  for (const uint64_t value : values) {
    const uint64_t offset = value - base_;
    all |= offset;
    word |= offset << used;
    used += width_;
    if (used < 64) continue;
    std::memcpy(out, &word, sizeof(word));
    out += sizeof(word);
    used -= 64;
    word = used == 0 ? 0 : offset >> (width_ - used);
  }
  if (used != 0) std::memcpy(out, &word, sizeof(word));
  GRAFT_CHECK(all <= mask());
}

}  // namespace graft::graph
