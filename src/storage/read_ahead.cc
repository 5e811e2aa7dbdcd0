#include "storage/read_ahead.h"

#include <algorithm>
#include <utility>

namespace graft::storage {

ReadAhead::Stream* ReadAhead::find_scan(uint64_t table, PageNo no) {
  const auto covers = [&](const Stream& stream) { return stream.covers(table, no); };
  if (const auto scan = std::ranges::find_if(scans_, covers); scan != scans_.end()) return &*scan;
  auto candidate = std::ranges::find_if(candidates_, covers);
  const uint32_t touches = candidate == candidates_.end() ? 1 : candidate->touches + 1;
  if (candidate == candidates_.end()) candidate = std::ranges::min_element(candidates_, {}, &Stream::used_at);
  *candidate = {.table = table, .begin = no + 1, .end = no + 1, .trigger = no, .touches = touches, .used_at = clock_};
  if (touches < kMinTouches) return nullptr;
  return &(*std::ranges::min_element(scans_, {}, &Stream::used_at) = std::exchange(*candidate, {}));
}

std::optional<ReadAhead::Window> ReadAhead::touch(uint64_t table, PageNo no, uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  ++clock_;
  Stream* scan = find_scan(table, no);
  if (scan == nullptr) return std::nullopt;
  scan->used_at = clock_;
  scan->touched_bytes += bytes;
  if (no < scan->trigger || scan->is_requesting) return std::nullopt;
  scan->is_requesting = true;
  scan->end = std::max(scan->end, no + 1);
  scan->begin = std::exchange(scan->trigger, scan->end);
  return Window{scan->end, std::min(kGrowth * std::exchange(scan->touched_bytes, 0), kMaxWindowBytes)};
}

void ReadAhead::requested(uint64_t table, const Window& window, PageNo end) {
  const std::lock_guard lock(mutex_);
  for (Stream& scan : scans_) {
    if (scan.table != table || scan.end != window.from || !scan.is_requesting) continue;
    scan.end = end;
    scan.is_requesting = false;
  }
}

}  // namespace graft::storage
