#pragma once

// A sequence of encoded items that grows by chunks. Unlike a string that doubles, it takes hardly more memory than its
// content, and is never copied. No item spans two chunks.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "env/memory/scratch_memory.h"

namespace graft::graph {

class ChunkedBytes {
 public:
  // The position of an item's start, or of the sequence's end. The first item is at 0, and positions increase.
  using Position = size_t;

  void append(std::string_view item);
  Position end() const { return full_.size() << kOffsetBits | last_.size(); }
  void truncate(Position end);  // keeps the buffer of one chunk

  // Returns the bytes from *at to the end of that chunk, or an empty view at end(). If *at is at the end of a chunk,
  // first moves *at to the start of the next chunk.
  std::string_view read(Position* at) const;
  uint64_t heap_bytes() const { return (full_.size() - spilled_.size()) * kChunkBytes; }  // approximate
  Position start_of_last_chunk() const { return full_.size() << kOffsetBits; }
  // Moves all current and future full chunks to `scratch`, which must outlive this object.
  void spill_to(env::ScratchMemory* scratch);

 private:
  static constexpr size_t kChunkBytes = 64 << 10, kFirstBytes = 240;
  static constexpr int kOffsetBits = 36;
  static size_t offset_of(Position at) { return at & ((size_t{1} << kOffsetBits) - 1); }

  std::string_view full_chunk(size_t i) const { return i < spilled_.size() ? spilled_[i] : full_[i]; }

  env::ScratchMemory* scratch_ = nullptr;
  std::vector<std::string_view> spilled_;  // the contents of the first chunks of full_, whose strings are then empty
  std::vector<std::string> full_;
  std::string last_;  // the chunk being filled; empty only if the whole sequence is empty
};

}  // namespace graft::graph
