#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>

#include "env/clock.h"
#include "env/mapped.h"

namespace graft::server {

// Decides whether reads may run directly on an io role. A major page fault there blocks other clients, so after a
// fault, reads go to workers for an exponentially growing time of up to one second. Used only on that io role.
class DiskWaitBackoff {
 public:
  // disk_waits: how often the calling thread has waited for a page.
  explicit DiskWaitBackoff(std::function<int64_t()> disk_waits = env::thread_disk_waits)
      : disk_waits_(std::move(disk_waits)) {}

  bool may_run(env::Duration now) const { return now >= until_; }
  void ran(env::Duration begun, env::Duration now) {
    // Skip the system call if the read was too short for a disk wait.
    const int64_t waits = now - begun < kShortestDiskWait ? waits_ : disk_waits_();
    const bool waited = std::exchange(waits_, waits) != waits;
    pause_ = waited ? std::min(2 * pause_, kLongest) : std::max(pause_ / 2, kFirst);
    if (waited) until_ = now + pause_;
  }

 private:
  static constexpr env::Duration kFirst = std::chrono::milliseconds(10), kLongest = std::chrono::seconds(1);
  static constexpr env::Duration kShortestDiskWait = std::chrono::microseconds(50);
  const std::function<int64_t()> disk_waits_;
  env::Duration until_{0}, pause_ = kFirst;
  int64_t waits_ = 0;
};

}  // namespace graft::server
