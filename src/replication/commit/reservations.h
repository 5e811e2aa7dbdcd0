#pragma once

// Reservations keep optimistic writes from starving on a busy graph (ADR 0008). A write that ran on a fork, outside the
// lane, reserves its read set, and other writes that would change the reserved data wait. If the run passed validation,
// the reservation is firm and protects the run until its commit. Otherwise the reservation is tentative: it holds a
// place in the queue, and protects the write's next run.
//
//   none ──(a run is stale or blocked, or ConflictMemory has it)─────► tentative ──► firm ──(commit, end)──► none
//     └────────────────────(a run is valid, and is not blocked)──────────────────────┘
//
// Each conflict widens the reservation for the next run: first the read set, then its outline, then the whole database.
//
// Invariants
//  1. Only validation decides whether a write commits. Reservations can therefore be dropped at any time, and are not
//     replicated.
//  2. A reservation becomes firm only if its run is valid on the head and no firm or older reservation conflicts with
//     it. The check and the insertion hold the lock under which the lane admits writes, so no write slips in between.
//  3. Only tentative reservations wait, and only for firm or older ones, so there are no deadlocks. No write overtakes
//     a conflicting waiter, except the next statement of a transaction whose reservation is already firm.
//  4. No write waits for a reservation in another database, from an earlier leadership, or of a client that has been
//     idle for the timeout (in one pause, or summed over the pauses that blocked writers). Writes of system records
//     neither wait nor reserve, unless they depend on the whole graph, as a snapshot does.
//  5. Waiting blocks no thread. The waiter's callback is called once, without the lock.
//
// Thread-safe.

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <prometheus/counter.h>
#include <prometheus/registry.h>

#include "base/mutex.h"
#include "env/role_handle.h"
#include "replication/commit/chain.h"
#include "replication/commit/conflict_memory.h"
#include "replication/commit/requests.h"

namespace graft::replication {

class Reservation;

// The table of all reservations. Used only while this member is the leader.
class Reservations : public std::enable_shared_from_this<Reservations> {
 public:
  static constexpr env::Duration kTick = std::chrono::milliseconds(20);  // how often the waiters are checked
  static constexpr size_t kMaxWaiting = 20'000;

  // `timeout` is how long an idle client may block writers; 0 disables all waiting. `role` runs the waiters' callbacks.
  Reservations(env::Duration timeout, env::RoleHandle role, const env::Clock& clock, prometheus::Registry& metrics);

  // Admits a write on the lane by moving *written into the leadership's recent writes. Returns false if a reservation
  // blocks the write. `own` is the write's own reservation, or null.
  bool admit(Leadership& leadership, graph::DatabaseNo database, const Reservation* own, graph::WriteSet* written);
  // Returns false if the ConflictMemory is empty. Takes no lock.
  bool may_remember() const { return remembers_.load(std::memory_order_relaxed); }
  std::vector<WriteWait> waits() const;
  void fail_waiters(const Error& error);
  void forget_waiters();  // drops the callbacks without calling them, for shutdown

 private:
  friend class Reservation;
  class WakingLock;
  using Age = uint64_t;  // smaller is older; 0: not in the table
  using Done = std::function<void(Status)>;

  void enter(Reservation& r) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void leave(Reservation& r) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void lose(Reservation& r) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool has_lapsed(const Reservation& r) const;
  template <class Clashes>
  Age find_ahead(graph::DatabaseNo database, const Reservation* r, Clashes clashes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Age blocker_of(const Reservation& r) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::vector<Reservation*> waiters() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void reconsider(Reservation& waiter) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void reconsider_behind(Age changed) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Done end_wait(Reservation& waiter) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void wake(Reservation& waiter, Status status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void unlock_and_wake() ABSL_UNLOCK_FUNCTION(mutex_);
  std::vector<Done> end_all_waits();
  void keep_watch() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void tick();

  const env::Duration timeout_;
  const env::RoleHandle role_;
  const env::Clock& clock_;
  prometheus::Counter& waits_total_;
  prometheus::Counter& wait_seconds_total_;
  std::atomic<bool> remembers_{false};

  mutable Mutex mutex_;  // also guards the state of each Reservation
  std::map<Age, Reservation*> table_ ABSL_GUARDED_BY(mutex_);
  Age last_age_ ABSL_GUARDED_BY(mutex_) = 0;
  size_t waiting_ ABSL_GUARDED_BY(mutex_) = 0;
  std::vector<std::pair<Done, Status>> woken_ ABSL_GUARDED_BY(mutex_);  // empty while the lock is free
  bool ticking_ ABSL_GUARDED_BY(mutex_) = false;
  ConflictMemory memory_ ABSL_GUARDED_BY(mutex_);
};

// The reservation of one write, kept across its retries. A new Reservation reserves nothing.
class Reservation {
 public:
  Reservation(std::shared_ptr<Reservations> all, std::shared_ptr<Leadership> leadership, graph::DatabaseNo database,
              Requester requester);
  ~Reservation() { release(); }
  Reservation(const Reservation&) = delete;
  Reservation& operator=(const Reservation&) = delete;

  // Call before the first run. If ConflictMemory advises a reservation, makes a tentative one and returns true. The
  // caller must then wait() before the run.
  bool reserve_as_remembered();
  void reserve_database();  // tentatively reserves the whole database; call wait() next
  // Validates a run on version `base`, and reserves its read set. Unless the result is kFirm, the reservation is
  // tentative: call wait(), and then claim again (kBlocked) or run again (kStale).
  Claim claim(std::shared_ptr<const Footprint> footprint, storage::VersionNo base);
  // Adds the reads and writes since the last claim to that claim's footprint. `is_valid` is called under the lock.
  // Returns false if the reservation is not firm or cannot stay firm. Call claim() in that case.
  bool extend(Footprint* claimed, const Footprint& news, absl::FunctionRef<bool()> is_valid);
  // Call when the run fails validation on the lane despite its claim. The reservation becomes tentative.
  void lose();
  // Queues a write that admit() refused. The reservation becomes tentative, and only holds a place in the queue.
  void queue(graph::WriteSet written);
  // Calls `done` once no other reservation blocks this one, possibly before returning. Passes an error if the wait is
  // aborted or too many writes are waiting.
  void wait(std::function<void(Status)> done);
  void set_idle(bool idle);
  void release(bool committed = false);
  // Records in ConflictMemory that the client receives a conflict error.
  void remember_failure();

  bool covers_later_statements() const { return least_width_ != Extent::Width::kExact; }
  const std::shared_ptr<Leadership>& leadership() const { return leadership_; }
  graph::DatabaseNo database() const { return database_; }

 private:
  friend class Reservations;
  static constexpr env::Duration kNotIdle = env::Duration::max();

  bool is_ahead_of(const Reservation* other) const;
  bool covers(const graph::WriteSet& written) const;
  bool covers(const Reservation& other) const;

  const std::shared_ptr<Reservations> all_;
  const std::shared_ptr<Leadership> leadership_;
  const graph::DatabaseNo database_;
  const Requester requester_;
  std::atomic<env::Duration> idle_since_{kNotIdle};
  // The client's total idle time while writers waited, and when that total was last updated.
  env::Duration idle_in_the_way_{0}, last_sampled_{0};

  Reservations::Age age_ = 0;
  bool firm_ = false;
  Extent extent_;
  // The width reserved before the first run. A width above kExact also covers the transaction's later statements.
  Extent::Width least_width_ = Extent::Width::kExact;
  int losses_ = 0;
  bool recalled_ = false;
  bool borrowed_ = false;  // the footprint is that of another run of the statement
  bool lapsed_ = false;    // dropped because the client was idle for too long

  Reservations::Done done_;  // set while waiting
  Reservations::Age waits_for_ = 0;
  std::optional<env::Duration> waited_;  // the total time of finished waits
  env::Duration waits_since_{0};
};

}  // namespace graft::replication
