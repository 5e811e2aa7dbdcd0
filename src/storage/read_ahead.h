#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>

#include "storage/types.h"

namespace graft::storage {

// Detects scans of tables, and says how far to read ahead of each scan. A scan follows a table's page numbers, wherever
// the pages lie in the file, and may move between threads or use several. Thread-safe.
class ReadAhead {
 public:
  struct Window {
    PageNo from = 0;
    uint64_t bytes = 0;
  };
  // A page of this size is touched for the first time. `table` is any number that identifies the table. After
  // requesting a window from the disk, the caller has to call requested().
  std::optional<Window> touch(uint64_t table, PageNo no, uint64_t bytes);
  void requested(uint64_t table, const Window& window, PageNo end);

 private:
  static constexpr PageNo kNear = 4;          // from one touch to the next
  static constexpr uint32_t kMinTouches = 4;  // in a row
  // A window is this many times the bytes that were touched since the last window. So the windows of a scan grow, and
  // the windows of a reader that skips most pages shrink.
  static constexpr uint64_t kGrowth = 4;
  static constexpr uint64_t kMaxWindowBytes = uint64_t{2} << 20;  // all other reads queue behind up to two windows

  struct Stream {
    uint64_t table = 0;
    PageNo begin = 0, end = 0;  // of the last two windows
    PageNo trigger = 0;         // the start of the last window; a touch from there on asks for the next window
    uint64_t touched_bytes = 0;
    uint32_t touches = 0;
    bool is_requesting = false;
    uint64_t used_at = 0;

    bool covers(uint64_t of, PageNo no) const { return table == of && no >= begin && no < end + kNear; }
  };
  Stream* find_scan(uint64_t table, PageNo no);

  std::mutex mutex_;
  std::array<Stream, 32> scans_;
  std::array<Stream, 32> candidates_;  // kept apart, so that random reads displace no scan
  uint64_t clock_ = 0;                 // counts touches
};

}  // namespace graft::storage
