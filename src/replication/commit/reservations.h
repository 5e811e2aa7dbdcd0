#pragma once

// Reservations let every write commit on a busy graph (ADR 0008). A write that ran beside the lane reserves what it has
// read: until its commit if the run is valid, and for its next run if not. Writes that would change that wait.
//
//   none ──(a run is stale or blocked; the statement is remembered)──► tentative ──► firm ──(commit, end)──► none
//     └────────────────────(a run is valid, and nobody is in its way)────────────────┘
//
// Each run that is lost widens the next one's reservation: what it read, then its outline, then the whole database.
//
// Invariants
//  1. Validation alone decides what commits. So a reservation may be dropped at any time, and none is replicated.
//  2. A reservation becomes firm only if its run is valid on the head and it clashes with no firm or older one. It is
//     checked and entered under the lock under which the lane admits writes, so no write slips in between.
//  3. Only a tentative reservation waits, and only for a firm or an older one, so there are no cycles. Nothing passes
//     a waiting one that it clashes with, except the next statement of a transaction that is firm already.
//  4. Nobody waits for a reservation in another database, of an earlier leadership, or of a client that has been silent
//     for the timeout, at once or in all the pauses in which writers waited. Writes of system records neither wait nor
//     reserve, unless they depend on the whole graph, as a snapshot does.
//  5. A wait holds no thread, and its callback is called once, without the lock.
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

// All reservations of a member. Used while it leads.
class Reservations : public std::enable_shared_from_this<Reservations> {
 public:
  static constexpr env::Duration kTick = std::chrono::milliseconds(20);  // between looks at those who wait
  static constexpr size_t kMaxWaiting = 20'000;

  // timeout: of a silent client; 0: nobody ever waits. role: ends the waits.
  Reservations(env::Duration timeout, env::RoleHandle role, const env::Clock& clock, prometheus::Registry& metrics);

  // For a write on the lane. Moves it into the leadership's recent writes, unless a reservation is in its way. own: may
  // be null.
  bool admit(Leadership& leadership, graph::DatabaseNo database, const Reservation* own, graph::WriteSet* written);
  bool may_remember() const { return remembers_.load(std::memory_order_relaxed); }  // false: nothing is remembered
  std::vector<WriteWait> waits() const;
  void fail_waiters(const Error& error);
  void forget_waiters();  // without a call: the member is being destroyed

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

// One write's reservation, through all its runs. It reserves nothing at first.
class Reservation {
 public:
  Reservation(std::shared_ptr<Reservations> all, std::shared_ptr<Leadership> leadership, graph::DatabaseNo database,
              Requester requester);
  ~Reservation() { release(); }
  Reservation(const Reservation&) = delete;
  Reservation& operator=(const Reservation&) = delete;

  // Before the first run. True: it is tentative now; wait() before the run.
  bool reserve_as_remembered();
  void reserve_database();  // likewise, but always
  // After a run on version `base`. Unless it is firm, it is tentative: wait(), and then claim or run again.
  Claim claim(std::shared_ptr<const Footprint> footprint, storage::VersionNo base);
  // Adds the reads and writes since the last claim to that claim's footprint. `is_valid` is called under the lock.
  // False: the reservation is not firm, or would not stay so; claim() tells why.
  bool extend(Footprint* claimed, const Footprint& news, absl::FunctionRef<bool()> is_valid);
  // The lane has found the run stale after all. It is tentative now.
  void lose();
  // For a write that the lane has not admitted. It is tentative now, and reserves nothing but its place.
  void queue(graph::WriteSet written);
  // Calls back, maybe at once, when nobody is in its way; or with the reason why it will not get its turn.
  void wait(std::function<void(Status)> done);
  void set_idle(bool idle);
  void release(bool committed = false);
  // Its client gets a conflict.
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
  env::Duration idle_in_the_way_{0}, last_sampled_{0};  // the sum of its client's pauses while writers waited

  Reservations::Age age_ = 0;
  bool firm_ = false;
  Extent extent_;
  Extent::Width least_width_ = Extent::Width::kExact;  // as remembered: it also covers the statements still to come
  int losses_ = 0;
  bool recalled_ = false;
  bool borrowed_ = false;  // the footprint is that of another run of the statement
  bool lapsed_ = false;    // its client was silent for too long

  Reservations::Done done_;  // set while it waits
  Reservations::Age waits_for_ = 0;
  std::optional<env::Duration> waited_;  // in the waits that are over
  env::Duration waits_since_{0};
};

}  // namespace graft::replication
