#include "env/posix/clock.h"

#include <ctime>

namespace graft::env {

Duration PosixClock::monotonic() const {
  return std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch());
}

Duration PosixClock::wall() const {
  return std::chrono::duration_cast<Duration>(std::chrono::system_clock::now().time_since_epoch());
}

}  // namespace graft::env
