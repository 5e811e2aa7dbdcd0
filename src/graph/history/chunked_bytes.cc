#include "graph/history/chunked_bytes.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace graft::graph {

void ChunkedBytes::append(std::string_view item) {
  if (!last_.empty() && last_.size() + item.size() >= kChunkBytes) {
    if (last_.capacity() - last_.size() > kChunkBytes / 8) last_.shrink_to_fit();
    full_.push_back(std::exchange(last_, {}));
    if (scratch_ != nullptr) spill_to(scratch_);
    last_.reserve(std::max(kChunkBytes - 1, item.size()));  // with the terminator, an exact allocator size class
  } else if (last_.capacity() < kFirstBytes) {
    last_.reserve(kFirstBytes);
  }
  last_ += item;
}

void ChunkedBytes::truncate(Position end) {
  GRAFT_CHECK(end <= this->end());
  size_t chunk = end >> kOffsetBits, offset = offset_of(end);
  if (offset == 0 && chunk != 0) offset = full_chunk(--chunk).size();
  if (chunk < full_.size()) {
    if (chunk < spilled_.size()) last_ = spilled_[chunk];
    else last_.swap(full_[chunk]);
    for (; spilled_.size() > chunk; spilled_.pop_back()) scratch_->free(spilled_.back());
    full_.resize(chunk);
  }
  last_.resize(offset);
  if (last_.capacity() > 2 * kChunkBytes) last_.shrink_to_fit();
}

std::string_view ChunkedBytes::read(Position* at) const {
  size_t chunk = *at >> kOffsetBits;
  if (chunk < full_.size() && offset_of(*at) == full_chunk(chunk).size()) *at = ++chunk << kOffsetBits;
  return (chunk < full_.size() ? full_chunk(chunk) : last_).substr(offset_of(*at));
}

void ChunkedBytes::spill_to(env::ScratchMemory* scratch) {
  scratch_ = scratch;
  while (spilled_.size() < full_.size()) {
    std::string& chunk = full_[spilled_.size()];
    spilled_.push_back(scratch->copy(chunk));
    std::string().swap(chunk);
  }
}

}  // namespace graft::graph
