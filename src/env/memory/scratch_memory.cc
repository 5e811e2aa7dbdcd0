#include "env/memory/scratch_memory.h"

#include <algorithm>
#include <bit>

namespace graft::env {
namespace {

constexpr size_t kLargestScratchSegment = size_t{32} << 20;
constexpr size_t kScratchSegmentStep = size_t{1} << 16;  // a multiple of every system's page

size_t rounded_up(size_t bytes, size_t step) { return (bytes + step - 1) / step * step; }

// Rounds up to a size class. There are eight classes for each power of two.
size_t scratch_block_bytes(size_t bytes) {
  return rounded_up(std::max<size_t>(bytes, 1), std::max<size_t>(std::bit_floor(bytes) / 8, 16));
}

}  // namespace

char* ScratchMemory::add_segment(size_t bytes) {
  bytes = rounded_up(bytes, kScratchSegmentStep);
  if (status_.ok()) {
    Result<Segment> segment = source_(bytes);
    if (segment.ok()) return segments_.emplace_back(std::move(segment).value()).get();
    status_ = std::move(segment).error();
    segment_bytes_ = kScratchSegmentStep;
  }
  return segments_.emplace_back(new char[bytes], std::default_delete<char[]>()).get();
}

char* ScratchMemory::allocate(size_t bytes) {
  bytes = scratch_block_bytes(bytes);
  if (std::vector<char*>& blocks = free_[bytes]; !blocks.empty()) {
    char* const block = blocks.back();
    blocks.pop_back();
    return block;
  }
  if (bytes > left_) {
    if (status_.ok()) segment_bytes_ = std::min(2 * segment_bytes_, kLargestScratchSegment);
    if (bytes > segment_bytes_ / 4) return add_segment(bytes);
    left_ = segment_bytes_;
    next_ = add_segment(left_);
  }
  left_ -= bytes;
  next_ += bytes;
  return next_ - bytes;
}

std::string_view ScratchMemory::copy(std::string_view bytes) {
  char* const block = allocate(bytes.size());
  bytes.copy(block, bytes.size());
  return {block, bytes.size()};
}

void ScratchMemory::free(std::string_view block) {
  free_[scratch_block_bytes(block.size())].push_back(const_cast<char*>(block.data()));
}

}  // namespace graft::env
