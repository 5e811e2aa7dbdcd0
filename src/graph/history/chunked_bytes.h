#pragma once

// A sequence of encoded items that grows by chunks. Unlike a string that doubles, it takes hardly more memory than its
// content, and is never copied. No item spans two chunks.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "env/scratch_memory.h"

namespace graft::graph {

class ChunkedBytes {
 public:
  // The start of an item, or the end of all. Later items have greater positions; the first has 0.
  using Position = size_t;

  void append(std::string_view item);
  Position end() const { return full_.size() << kOffsetBits | last_.size(); }
  void truncate(Position end);  // keeps the buffer of one chunk

  // The items from *at to the end of their chunk; empty at end(). A position at the end of a chunk moves to the next.
  std::string_view read(Position* at) const;
  uint64_t heap_bytes() const { return (full_.size() - spilled_.size()) * kChunkBytes; }  // about
  Position start_of_last_chunk() const { return full_.size() << kOffsetBits; }
  // Full chunks lie there from now on. It outlives this.
  void spill_to(env::ScratchMemory* scratch);

 private:
  static constexpr size_t kChunkBytes = 64 << 10, kFirstBytes = 240;
  static constexpr int kOffsetBits = 36;
  static size_t offset_of(Position at) { return at & ((size_t{1} << kOffsetBits) - 1); }

  std::string_view full_chunk(size_t i) const { return i < spilled_.size() ? spilled_[i] : full_[i]; }

  env::ScratchMemory* scratch_ = nullptr;
  std::vector<std::string_view> spilled_;  // stand for the first of full_, which are empty
  std::vector<std::string> full_;
  std::string last_;  // empty only if all is
};

}  // namespace graft::graph
