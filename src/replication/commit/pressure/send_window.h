#pragma once

// Limits the bytes that bulk work keeps in flight: the parts of a large commit, the slices of an index, the batches of
// a statement. The window is the number of bytes that the cluster commits within three times the commit latency. The
// window therefore doubles with each round trip until the link or the disks are saturated, and a small write then
// queues behind bulk work for only that long.

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <utility>

#include "env/clock.h"

namespace graft::replication {

class SendWindow {
 public:
  static constexpr size_t kMinBytes = size_t{384} << 10, kMaxBytes = size_t{16} << 20;
  static constexpr size_t kMaxEntries = 32;  // half of the chain; the other half is for small writes

  void on_commit(size_t bytes) { recent_bytes_ += static_cast<double>(bytes); }

  // Call periodically. `commit_time` is the commit latency of a small write, without queueing.
  void adapt(env::Duration now, env::Duration commit_time) {
    const std::chrono::duration<double> elapsed = now - std::exchange(adapted_at_, now);
    recent_bytes_ *= std::exp(-elapsed / (3 * std::max(commit_time, env::Duration(1))));
  }

  bool has_room(size_t entries, size_t bytes) const {
    return entries < kMaxEntries && bytes < std::clamp(static_cast<size_t>(recent_bytes_), kMinBytes, kMaxBytes);
  }

 private:
  double recent_bytes_ = 0;
  env::Duration adapted_at_{0};
};

}  // namespace graft::replication
