#pragma once

#include <functional>
#include <map>
#include <optional>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "raft/raft_node.h"

namespace graft::replication {

// Callbacks for when this member has applied a log index. Thread-safe; callbacks run outside the lock.
class AppliedWaiters {
 public:
  explicit AppliedWaiters(const env::Clock& clock) : clock_(clock) {}

  // Calls back with success at once or later, with `late` at the deadline (monotonic time), or with the error of a
  // barrier before that index.
  void wait(raft::LogIndex index, env::Duration deadline, Error late, std::function<void(Status)> done);
  void advance(raft::LogIndex applied);
  void expire();  // call periodically
  void abandon(const Error& error);

  // Nothing from this entry on can be applied, for this reason.
  void set_barrier(raft::LogIndex index, Error error);
  void remove_barrier();
  Status check_barrier() const;  // its error, if there is one

 private:
  struct Waiter {
    env::Duration deadline;
    Error late;
    std::function<void(Status)> done;
  };
  struct Barrier {
    raft::LogIndex index = 0;
    Error error;
  };
  const env::Clock& clock_;
  mutable Mutex mutex_;
  raft::LogIndex applied_ ABSL_GUARDED_BY(mutex_) = 0;
  std::multimap<raft::LogIndex, Waiter> waiters_ ABSL_GUARDED_BY(mutex_);
  std::optional<Barrier> barrier_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::replication
