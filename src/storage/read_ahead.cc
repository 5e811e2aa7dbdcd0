#include "storage/read_ahead.h"

#include <algorithm>

namespace graft::storage {

ReadAhead::Range ReadAhead::touch(uint64_t begin, uint64_t end) {
  Stream* stream = std::find_if(streams_.begin(), streams_.end(),
                                [&](const Stream& s) { return begin >= s.last && begin - s.last < kNear; });
  if (stream == streams_.end()) {
    stream = &streams_[next_];
    next_ = (next_ + 1) % streams_.size();
    *stream = Stream{.last = end, .touches = 1};
    return {};
  }
  stream->last = end;
  if (++stream->touches < kMinTouches) return {};
  if (stream->asked > end + stream->window / 2) return {};
  Range range{std::max(stream->asked, end), end + stream->window};
  stream->asked = range.end;
  stream->window = std::min(2 * stream->window, kLastWindow);
  return range;
}

}  // namespace graft::storage
