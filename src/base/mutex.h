#pragma once

// std::mutex with the annotations by which clang checks that a lock is held (-Wthread-safety): fields say
// ABSL_GUARDED_BY(mutex_), methods ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_). Not absl::Mutex: ThreadSanitizer cannot see
// into the system's build of that library, and reports everything that it guards as a data race.

#include <mutex>

#include <absl/base/thread_annotations.h>

namespace graft {

class ABSL_LOCKABLE Mutex {
 public:
  void lock() ABSL_EXCLUSIVE_LOCK_FUNCTION() { mutex_.lock(); }
  void unlock() ABSL_UNLOCK_FUNCTION() { mutex_.unlock(); }

 private:
  std::mutex mutex_;
};

class ABSL_SCOPED_LOCKABLE MutexLock {
 public:
  explicit MutexLock(Mutex& mutex) ABSL_EXCLUSIVE_LOCK_FUNCTION(mutex) : mutex_(mutex) { mutex.lock(); }
  ~MutexLock() ABSL_UNLOCK_FUNCTION() { mutex_.unlock(); }
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

 private:
  Mutex& mutex_;
};

}  // namespace graft
