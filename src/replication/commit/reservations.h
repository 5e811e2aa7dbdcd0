#pragma once

// Reservations make a write wait where it would otherwise fail validation (ADR 0008). After each run on a fork, and
// before its client sees an answer, the write claims its reads and writes. Two reservations conflict if one reads data
// that the other writes or intends to write.
//
//               ┌──────────── the next statement, or the next run ─────────────┐
//               ▼                                                              │
//   none ──► requested ──(no conflict is left)──► granted ──(the run is valid)──► held ──(commit, end)──► none
//
// A transaction keeps the extent that it holds while it waits for a larger one.
//
// Invariants
//  1. Only validation decides whether a write commits. Reservations can therefore be dropped at any time, and are not
//     replicated.
//  2. An extent is held only if its run was valid on the head. The check and the grant hold the lock under which the
//     lane admits writes, so no write slips in between.
//  3. A request waits for conflicting extents that are granted or held, and queues behind older conflicting requests.
//     The waits never form a cycle while the lock is free: a queued request overtakes, or a victim loses its extent.
//  4. No write waits for a reservation in another database, from an earlier leadership, or of a client that has been
//     idle for the timeout (in one pause, or summed over the pauses that blocked writers). Writes of system records
//     neither wait nor reserve, unless they depend on the whole graph, as a snapshot does.
//  5. Waiting blocks no thread. The waiter's callback is called once, without the lock.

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
#include "replication/commit/reserved_terms.h"
#include "replication/commit/write_predictor.h"

namespace graft::replication {

class Reservation;

// The table of all reservations. Used only while this member is the leader. Thread-safe.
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
  using Age = uint64_t;  // smaller is older; 0: not in the table
  using Done = std::function<void(Status)>;
  using Table = std::map<Age, Reservation*>;

  // A scoped lock that reconsiders the affected waiters at its end, and posts their callbacks after unlocking.
  class ABSL_SCOPED_LOCKABLE WakingLock {
   public:
    explicit WakingLock(Reservations& all) ABSL_EXCLUSIVE_LOCK_FUNCTION(all.mutex_) : all_(all) { all.mutex_.lock(); }
    ~WakingLock() ABSL_UNLOCK_FUNCTION() { all_.unlock_and_wake(); }
    WakingLock(const WakingLock&) = delete;
    WakingLock& operator=(const WakingLock&) = delete;

   private:
    Reservations& all_;
  };

  enum class Obstacle : uint8_t {
    kNone,
    kOrder,  // the other reservation only comes first, and may be overtaken to break a cycle
    kData,
  };
  struct Blocker {
    Reservation* reservation = nullptr;
    Obstacle obstacle = Obstacle::kNone;
  };

  void request(Reservation& r, Extent extent) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void leave(Reservation& r) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void try_count(Reservation& r) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void uncount(Reservation& r) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);  // call before an extent of `r` changes
  bool has_lapsed(const Reservation& r) const;
  template <class ObstacleOf>
  Blocker find_blocker(const Table& candidates, graph::DatabaseNo database, const Reservation* r,
                       ObstacleOf obstacle_of) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Blocker blocker_of(const Reservation& r, const Extent& wanted) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  void block(Reservation& waiter, Blocker blocker) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void unblock(Reservation& waiter) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void break_cycle(Reservation& waiter) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::vector<Reservation*> waiters() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void reconsider(Reservation& waiter) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void unsettle_behind(Reservation& changed) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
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
  std::atomic<uint64_t> failures_noted_{0};
  WritePredictor predictor_;

  mutable Mutex mutex_;  // also guards the shared state of each Reservation
  Table table_ ABSL_GUARDED_BY(mutex_);
  // Each reservation of the table is in one of these two. Only small, exact and firm reservations are counted.
  ReservedTerms counted_ ABSL_GUARDED_BY(mutex_);
  Table uncounted_ ABSL_GUARDED_BY(mutex_);
  Age last_age_ ABSL_GUARDED_BY(mutex_) = 0;
  size_t waiting_ ABSL_GUARDED_BY(mutex_) = 0;
  // Both are empty while the lock is free.
  std::vector<Reservation*> unsettled_ ABSL_GUARDED_BY(mutex_);  // waiters whose blocker has changed
  std::vector<std::pair<Done, Status>> woken_ ABSL_GUARDED_BY(mutex_);
  bool ticking_ ABSL_GUARDED_BY(mutex_) = false;
  ConflictMemory memory_ ABSL_GUARDED_BY(mutex_);
};

// The reservation of one write, kept across its runs. A new Reservation reserves nothing. release() and set_idle() may
// be called at any time; the other methods belong to the thread that has the write.
class Reservation {
 public:
  Reservation(std::shared_ptr<Reservations> all, std::shared_ptr<Leadership> leadership, graph::DatabaseNo database,
              Requester requester);
  ~Reservation() { release(); }
  Reservation(const Reservation&) = delete;
  Reservation& operator=(const Reservation&) = delete;

  // Call before the first run. If ConflictMemory advises a reservation, requests it and returns true. The caller must
  // then wait() before the run.
  bool reserve_as_remembered();
  void reserve_database();  // requests the whole database; call wait() next
  // Validates a run on version `base`, and requests its footprint. Unless the result is kFirm, call wait(), and then
  // claim again (kBlocked) or run again (kStale).
  Claim claim(std::shared_ptr<const Footprint> footprint, storage::VersionNo base);
  // Adds the reads and writes since the last claim to that claim's footprint. `is_valid` is called under the lock.
  // Returns false if that footprint is not held, or the additions cannot be granted. Call claim() in that case.
  bool extend(Footprint* claimed, std::shared_ptr<const Footprint> news, absl::FunctionRef<bool()> is_valid);
  void lose();                          // call when the run fails validation on the lane despite its claim
  void queue(graph::WriteSet written);  // requests the turn of a write that admit() refused
  // Calls `done` once the request is granted, possibly before returning. Passes an error if the wait is aborted or too
  // many writes are waiting.
  void wait(std::function<void(Status)> done);
  void set_idle(bool idle);
  void release(bool committed = false);
  // Records in ConflictMemory that the client receives a conflict error.
  void remember_failure();

  // ---- for explicit transactions
  void begin_statement(const StatementTag& statement);  // has no effect for another run of the current statement
  // Whether the current statement's reads will be reserved even if the transaction has not written, as far as that is
  // known from the reads so far.
  bool reserves_reads(const graph::ReadSet& read);
  // Predicts the intents of the statement's latest run. Returns true if the run has to be claimed.
  bool note_run(graph::ReadSet& read, const graph::WriteSet& written, bool has_changes, bool is_repeatable);
  const TransactionIntents& intents() const { return intents_; }
  void learn(const graph::WriteSet& written, bool is_complete);

  const std::shared_ptr<Leadership>& leadership() const { return leadership_; }
  graph::DatabaseNo database() const { return database_; }

 private:
  friend class Reservations;
  using Obstacle = Reservations::Obstacle;
  static constexpr env::Duration kNotIdle = env::Duration::max();
  struct Claimed {  // a statement, and the transaction's footprint up to that statement
    std::shared_ptr<const std::string> shape;
    std::shared_ptr<const Footprint> footprint;
  };
  struct Culprit {
    std::string user;
    std::shared_ptr<const std::string> shape;
  };

  bool is_firm() const { return granted_ && held_ && held_->footprint == requested_.footprint; }
  bool covers(const Extent& extent, const graph::WriteSet& written) const;
  bool covers(const Extent& extent, const Reservation& other, const Extent& others) const;
  Obstacle obstacle_between(const Extent& extent, const Reservation& other, const Extent& others) const;
  template <class ObstacleOf>
  Obstacle obstacle_of_owned(ObstacleOf obstacle_of) const;
  bool is_queued_before(const Reservation* other) const;
  Culprit culprit_for(const Reservation& waiter) const;
  Extent extent_of(std::shared_ptr<const Footprint> footprint) const;
  Extent widened_after_loss(std::shared_ptr<const Footprint> footprint);
  bool may_be_retry(const graph::ReadSet& read);

  const std::shared_ptr<Reservations> all_;
  const std::shared_ptr<Leadership> leadership_;
  const graph::DatabaseNo database_;
  const Requester requester_;

  // The state of the thread that has the write.
  TransactionIntents intents_;
  ConflictMemory::Attempt attempt_;
  StatementTag statement_;
  // The width reserved before the first run. A width above kExact also covers the transaction's later statements.
  Extent::Width least_width_ = Extent::Width::kExact;
  storage::VersionNo base_ = 0;  // of the last claim
  int losses_ = 0;               // of the current statement
  bool recalled_ = false;
  bool claims_each_run_ = false, has_unreserved_reads_ = false;

  std::atomic<env::Duration> idle_since_{kNotIdle};
  std::atomic<bool> has_changes_{false}, was_contended_{false};
  std::atomic<bool> lapsed_as_reader_{false}, outlasted_blocker_{false};
  std::atomic<bool> has_entered_{false};  // false: release() needs no lock

  // The state that the table's lock guards.
  Reservations::Age age_ = 0;
  Extent requested_;
  std::shared_ptr<const std::string> requesting_shape_;
  bool granted_ = false;        // requested_ is
  std::optional<Extent> held_;  // protects the answers that the client has received
  std::vector<Claimed> first_claims_;
  Outlines outlines_;
  int failures_ = 0;        // see ConflictMemory::Standing
  bool borrowed_ = false;   // the footprint is that of another run of the statement
  bool lapsed_ = false;     // dropped because the client was idle for too long
  bool overtakes_ = false;  // the request ignores Obstacle::kOrder
  bool is_counted_ = false;
  bool was_victim_ = false;
  // The client's total idle time while writers waited, and when that total was last updated.
  env::Duration idle_in_the_way_{0}, last_sampled_{0};

  Reservations::Done done_;  // set while waiting
  Reservations::Blocker blocker_;
  std::vector<Reservation*> blocked_;  // the waiters whose blocker this is
  Culprit culprit_;
  env::Duration waited_{0};  // the total time of finished waits
  env::Duration waits_since_{0}, blocked_since_{0};
};

// The greatest obstacle among the extents that are granted or held.
template <class ObstacleOf>
Reservation::Obstacle Reservation::obstacle_of_owned(ObstacleOf obstacle_of) const {
  const Obstacle of_granted = granted_ ? obstacle_of(requested_) : Obstacle::kNone;
  return held_ && !is_firm() ? std::max(of_granted, obstacle_of(*held_)) : of_granted;
}

}  // namespace graft::replication
