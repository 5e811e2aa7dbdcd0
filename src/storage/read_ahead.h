#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace graft::storage {

// Detects where one thread reads a file sequentially, and predicts its next reads. Everything else is read on demand: a
// graph's pages are mostly read at random.
class ReadAhead {
 public:
  struct Range {
    uint64_t begin = 0, end = 0;  // nothing: begin == end
  };
  // The thread touches these bytes for the first time. Returns the range to request from the disk now.
  Range touch(uint64_t begin, uint64_t end);

 private:
  static constexpr uint64_t kNear = 32 << 10;  // from one touch to the next
  static constexpr uint32_t kMinTouches = 4;   // in a row
  static constexpr uint64_t kFirstWindow = 64 << 10;
  static constexpr uint64_t kLastWindow = 1 << 20;

  // Pages of different sizes lie in different segments: a scan reads several of them at once.
  struct Stream {
    uint64_t last = 0;   // end of the last touch
    uint64_t asked = 0;  // end of the range requested so far
    uint64_t window = kFirstWindow;
    uint32_t touches = 0;
  };
  std::array<Stream, 16> streams_;
  size_t next_ = 0;
};

}  // namespace graft::storage
