#pragma once

#include <semaphore.h>

#include <chrono>
#include <ctime>

#include "base/check.h"

namespace graft::env {

// A counting semaphore that starts at zero. Unlike std::counting_semaphore, it does not spin. Any thread.
class Semaphore {
 public:
  Semaphore() { GRAFT_CHECK(sem_init(&semaphore_, 0, 0) == 0); }
  ~Semaphore() { sem_destroy(&semaphore_); }
  Semaphore(const Semaphore&) = delete;
  Semaphore& operator=(const Semaphore&) = delete;

  void release() { GRAFT_CHECK(sem_post(&semaphore_) == 0); }

  // Both return false if a signal or the deadline ended the wait.
  bool acquire() { return sem_wait(&semaphore_) == 0; }
  bool acquire_until(std::chrono::steady_clock::time_point deadline) {
    const auto nanoseconds = std::chrono::nanoseconds(deadline.time_since_epoch()).count();
    const timespec at{nanoseconds / std::nano::den, nanoseconds % std::nano::den};
    return sem_clockwait(&semaphore_, CLOCK_MONOTONIC, &at) == 0;
  }

 private:
  sem_t semaphore_;
};

}  // namespace graft::env
