#include <algorithm>
#include <cstring>

#include "storage/page_file.h"

namespace graft::storage {

// Old data lies in free extents, and behind the content of an extent that reuses the place of a longer one.
Result<bool> PageFile::wipe_segment(uint64_t segment) {
  GRAFT_CHECK(rebuilt_);
  GRAFT_TRY(health());
  if (segment == 0) return true;  // the superblocks
  GRAFT_TRY_ASSIGN(const uint64_t size, file_->size());
  const uint64_t begin = segment * kSegmentBytes, end = std::min(begin + kSegmentBytes, size);
  if (begin >= size) {
    GRAFT_TRY(sync());
    return false;
  }
  std::string bytes(end - begin, '\0');
  GRAFT_TRY(file_->read_at(begin, bytes.data(), bytes.size()));
  // Zeros are left alone, so holes stay holes.
  const auto wipe = [&](uint64_t from, uint64_t to) -> Status {
    if (from >= to) return {};
    const std::string_view gap = std::string_view(bytes).substr(from - begin, to - from);
    const size_t first = gap.find_first_not_of('\0');
    if (first == std::string_view::npos) return {};
    return file_->write_at(from + first, std::string(gap.find_last_not_of('\0') + 1 - first, '\0'));
  };
  std::unique_lock lock(mutex_);
  const std::vector<uint64_t> extents = allocator_.extents_in(segment);
  lock.unlock();
  uint64_t free_from = begin;
  for (const uint64_t extent : extents) {
    GRAFT_TRY(wipe(free_from, std::min(extent, end)));
    if (extent + sizeof(ExtentHeader) > size) return damaged(extent, "an extent lies beyond the end of the file");
    ExtentHeader header;
    GRAFT_TRY(file_->read_at(extent, reinterpret_cast<char*>(&header), sizeof(header)));
    free_from = std::max(begin, extent + sizeof(header) + header.length);
  }
  GRAFT_TRY(wipe(free_from, end));
  GRAFT_TRY(write_back());
  return true;
}

}  // namespace graft::storage
