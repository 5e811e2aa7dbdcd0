#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/result.h"

namespace graft::env {

// An allocator backed by a temporary file, so that the kernel can page the memory out at any time. The destructor frees
// all blocks. Not thread-safe.
class ScratchMemory {
 public:
  using Segment = std::shared_ptr<char>;
  using Source = std::function<Result<Segment>(uint64_t bytes)>;  // see File::map_scratch

  explicit ScratchMemory(Source source) : source_(std::move(source)) {}

  // Returns a block aligned to 16 bytes. Callers cannot handle an error in the middle of a change, so allocation falls
  // back to the heap if the source fails. The allocator's owner must check status() regularly.
  char* allocate(size_t bytes);
  std::string_view copy(std::string_view bytes);
  void free(std::string_view block);
  const Status& status() const { return status_; }

 private:
  char* add_segment(size_t bytes);

  const Source source_;
  Status status_;
  std::vector<Segment> segments_;
  // Free lists by block size, stored outside the blocks because those may be paged out.
  std::unordered_map<size_t, std::vector<char*>> free_;
  char* next_ = nullptr;
  size_t left_ = 0, segment_bytes_ = size_t{1} << 16;
};

}  // namespace graft::env
