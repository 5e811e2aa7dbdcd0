#include "graph/history/chunked_bytes.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace graft::graph {

void ChunkedBytes::append(std::string_view item) {
  if (!last_.empty() && last_.size() + item.size() >= kChunkBytes) {
    if (last_.capacity() - last_.size() > kChunkBytes / 8) last_.shrink_to_fit();
    full_.push_back(std::exchange(last_, {}));
    last_.reserve(std::max(kChunkBytes - 1, item.size()));  // with its terminator, a size that allocators have
  } else if (last_.capacity() < kFirstBytes) {
    last_.reserve(kFirstBytes);
  }
  last_ += item;
}

void ChunkedBytes::truncate(Position end) {
  GRAFT_CHECK(end <= this->end());
  size_t chunk = end >> kOffsetBits, offset = offset_of(end);
  if (offset == 0 && chunk != 0) offset = full_[--chunk].size();
  if (chunk < full_.size()) {
    last_.swap(full_[chunk]);
    full_.resize(chunk);
  }
  last_.resize(offset);
  if (last_.capacity() > 2 * kChunkBytes) last_.shrink_to_fit();
}

std::string_view ChunkedBytes::read(Position* at) const {
  size_t chunk = *at >> kOffsetBits;
  if (chunk < full_.size() && offset_of(*at) == full_[chunk].size()) *at = ++chunk << kOffsetBits;
  return std::string_view(chunk < full_.size() ? full_[chunk] : last_).substr(offset_of(*at));
}

}  // namespace graft::graph
