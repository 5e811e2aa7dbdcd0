#pragma once

#include <algorithm>
#include <cstddef>

#include "base/check.h"
#include "env/clock.h"

namespace graft::server {

// Limits the runs of jobs in all databases together, so that many jobs at one time of day leave room for clients. Long
// runs must not shut out all other jobs, so a further place opens if no run could start for a while. That while is a
// second longer for each further place. Times are monotonic.
class JobPlaces {
 public:
  bool has_place(size_t usual, env::Duration now) const {
    return running_ < std::max(usual, opened_) ||
           now - last_start_ >= static_cast<int64_t>(running_ + 1 - usual) * std::chrono::seconds(1);
  }
  void take(env::Duration now) {
    opened_ = std::max(opened_, ++running_);
    last_start_ = now;
  }
  void release() {
    GRAFT_CHECK(running_ > 0);
    --running_;
  }
  // Call when no job waits. One place stays open beside the long runs.
  void close_unused() { opened_ = std::min(opened_, running_ + 1); }
  bool any_taken() const { return running_ > 0; }

 private:
  size_t running_ = 0;
  size_t opened_ = 0;
  env::Duration last_start_{0};
};

}  // namespace graft::server
