#pragma once

// The order of memcmp, eight bytes at a time: keys are short, and most differ in their first word.

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace graft::graph {

inline uint64_t big_endian_word(const char* bytes) {
  uint64_t word;
  std::memcpy(&word, bytes, sizeof(word));
  return __builtin_bswap64(word);
}

// The first eight bytes of a key as a number. Keys with different heads sort as their heads do.
inline uint64_t key_head(std::string_view key) {
  if (key.size() >= sizeof(uint64_t)) return big_endian_word(&key.front());
  char padded[sizeof(uint64_t)] = {};
  key.copy(padded, sizeof(padded));
  return big_endian_word(padded);
}

inline bool key_below(std::string_view a, std::string_view b) {
  const size_t common = std::min(a.size(), b.size());
  size_t at = 0;
  for (; at + sizeof(uint64_t) <= common; at += sizeof(uint64_t)) {
    const uint64_t x = big_endian_word(a.data() + at), y = big_endian_word(b.data() + at);
    if (x != y) return x < y;
  }
  for (; at < common; ++at)
    if (a[at] != b[at]) return static_cast<unsigned char>(a[at]) < static_cast<unsigned char>(b[at]);
  return a.size() < b.size();
}

}  // namespace graft::graph
