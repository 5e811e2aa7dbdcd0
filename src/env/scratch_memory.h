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

// Memory that is backed by a temporary file, so the system can take it back at any time. All of it is freed with this
// object. One thread at a time.
class ScratchMemory {
 public:
  using Segment = std::shared_ptr<char>;
  using Source = std::function<Result<Segment>(uint64_t bytes)>;  // see File::map_scratch

  explicit ScratchMemory(Source source) : source_(std::move(source)) {}

  // Aligned to 16 bytes. Callers are in the middle of a change, so after an error of the source this takes from the
  // heap. Whoever owns the work has to look at status() soon.
  char* allocate(size_t bytes);
  std::string_view copy(std::string_view bytes);
  void free(std::string_view block);
  const Status& status() const { return status_; }

 private:
  char* add_segment(size_t bytes);

  const Source source_;
  Status status_;
  std::vector<Segment> segments_;
  std::unordered_map<size_t, std::vector<char*>> free_;  // by size; outside the blocks, which may be on the disk
  char* next_ = nullptr;
  size_t left_ = 0, segment_bytes_ = size_t{1} << 16;
};

}  // namespace graft::env
