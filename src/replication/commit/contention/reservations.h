#pragma once

// The leader's table of reservations with its lock, its timer, and the knowledge that guesses rest on (ADR 0008).
// Reservations make a write wait where it would otherwise fail validation. Only validation decides whether a write
// commits, so reservations can be dropped at any time, and are not replicated. Thread-safe.

#include <atomic>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include <prometheus/counter.h>
#include <prometheus/registry.h>

#include "base/mutex.h"
#include "env/role_handle.h"
#include "replication/commit/chain.h"
#include "replication/commit/contention/recent_failures.h"
#include "replication/commit/contention/reservation_table.h"
#include "replication/commit/contention/write_predictor.h"
#include "replication/commit/requests.h"

namespace graft::replication {

class Reservation;

class Reservations : public std::enable_shared_from_this<Reservations> {
 public:
  static constexpr env::Duration kTick = std::chrono::milliseconds(20);  // how often the waiters are checked
  static constexpr size_t kMaxWaiting = 20'000;

  // `timeout` is how long a silent client may block writers; 0 disables all waiting. `role` runs the waiters'
  // callbacks.
  Reservations(env::Duration timeout, env::RoleHandle role, const env::Clock& clock, prometheus::Registry& metrics);

  // Admits a write on the lane by moving *written into the leadership's recent writes. Returns false if a reservation
  // blocks the write. `own` is the write's own reservation, or null. Both happen under one lock, so a transaction that
  // validates its reads after they were granted misses no write.
  bool admit(Leadership& leadership, graph::DatabaseNo database, const Reservation* own, graph::WriteSet* written);
  std::vector<WriteWait> waits() const;
  env::Duration timeout() const { return timeout_; }
  WritePredictor& predictor() { return predictor_; }
  void fail_waiters(const Error& error);
  void forget_waiters();  // drops the callbacks without calling them, for shutdown

 private:
  friend class Reservation;
  using Woken = std::vector<std::pair<std::function<void(Status)>, Status>>;

  // A scoped lock that posts the callbacks of the ended waits after unlocking.
  class ABSL_SCOPED_LOCKABLE WakingLock {
   public:
    explicit WakingLock(Reservations& all) ABSL_EXCLUSIVE_LOCK_FUNCTION(all.mutex_) : all_(all) { all.mutex_.lock(); }
    ~WakingLock() ABSL_UNLOCK_FUNCTION() { all_.unlock_and_wake(); }
    WakingLock(const WakingLock&) = delete;
    WakingLock& operator=(const WakingLock&) = delete;

   private:
    Reservations& all_;
  };

  void unlock_and_wake() ABSL_UNLOCK_FUNCTION(mutex_);
  std::vector<Reservation*> waiters() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Woken end_all_waits();
  void tick();

  const env::Duration timeout_;
  const env::RoleHandle role_;
  const env::Clock& clock_;
  prometheus::Counter& waits_total_;
  prometheus::Counter& wait_seconds_total_;
  WritePredictor predictor_{2 * timeout_};  // a silent holder lapses before its waiters lose their patience
  RecentFailures failures_{clock_};
  std::atomic<uint64_t> last_age_{0};

  mutable Mutex mutex_;
  ReservationTable table_ ABSL_GUARDED_BY(mutex_){clock_};
  Woken woken_ ABSL_GUARDED_BY(mutex_);  // empty while the lock is free
  bool ticking_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace graft::replication
