#include "env/posix/clock.h"

#include <ctime>

namespace graft::env {

Duration PosixClock::monotonic() const {
  return std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch());
}

Duration PosixClock::wall() const {
  return std::chrono::duration_cast<Duration>(std::chrono::system_clock::now().time_since_epoch());
}

Duration PosixClock::processor_time() const {
  timespec used{};  // stays 0 without such a clock, as in some sandboxes
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

}  // namespace graft::env
