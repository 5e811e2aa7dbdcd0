#pragma once

// Knows which write holds which data, and who waits for whom. The table has no opinion on which data a write should
// request: that is the job of reservation.h. Not thread-safe.
//
//                 request()                no obstacle is left                keep()
//   kAbsent ───────────────► kWaiting ─────────────────────────► kGranted ──────────► kHolding
//                                ▲                                   │                   │
//                                └────────────── request() ──────────┴───────────────────┘
//
// A new request replaces the last one, whereas kept data stays until leave().
//
// Invariants, which hold between calls:
//  1. A request is granted only if its needed data conflicts with no needed data that is granted or kept.
//  2. Each waiter has one blocker, which is in the table and in the same database.
//  3. The waits form no cycle.
//
// A waiter stops nobody as long as it waits for writes that entered the table before its wait. Once a later write is in
// its way, the waiter raises a barrier against further conflicting requests. A barrier that is not enough is lifted,
// and the next one stands twice as long. So no waiter starves, and no long transaction stops others through a waiter.

#include <cstdint>
#include <memory>
#include <optional>
#include <tuple>
#include <vector>

#include <absl/container/btree_map.h>

#include "env/clock.h"
#include "replication/commit/contention/holder_index.h"
#include "replication/commit/contention/kept_data.h"

namespace graft::replication {

class ReservationTable {
 public:
  static constexpr env::Duration kFirstBarrier = std::chrono::milliseconds(50);

  enum class State : uint8_t { kAbsent, kWaiting, kGranted, kHolding };
  // A cycle of waits is broken at its weakest obstacle. Only a cycle of kData is a deadlock.
  enum class Obstacle : uint8_t { kNone, kBarrier, kGuess, kData };

  enum class Eviction : uint8_t { kNone, kLapse, kDeadlock };

  struct Request {
    // Either may be null. A guess makes others wait as needed data does, but never causes a deadlock.
    std::shared_ptr<const Footprint> needed, guessed;
    std::pair<int, uint64_t> rank;                  // the lowest is served first, and wins deadlocks
    env::Duration patience = env::Duration::max();  // after waiting so long for one blocker, the guess is waived
  };

  // One write. Its virtual methods must not call the table.
  class Entry {
   public:
    explicit Entry(graph::DatabaseNo database) : database_(database) {}
    virtual ~Entry() = default;
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;

    graph::DatabaseNo database() const { return database_; }
    State state() const { return state_; }
    const Request& last_request() const { return request_; }
    Entry* blocker() const { return blocker_; }

    virtual bool has_lapsed() const = 0;             // if so, the entry is removed as soon as it is in somebody's way
    virtual void on_loss() = 0;                      // the table has dropped the kept data
    virtual void on_eviction(Eviction /*cause*/) {}  // precedes a loss that the write has not asked for
    virtual void on_blocked() {}
    virtual void on_unblocked(Entry& /*blocker*/, env::Duration /*waited*/) {}
    virtual void on_wait_ended() {}  // the state is kGranted or kAbsent

   private:
    friend class ReservationTable;
    struct Wait {
      uint64_t number = UINT64_MAX;
      uint64_t last_earlier = 0;  // entries with a greater id have passed this waiter
      env::Duration blocked_since{0}, barrier_until{0}, next_barrier = kFirstBarrier;
      Obstacle obstacle = Obstacle::kNone, ignores = Obstacle::kNone;
    };
    auto order() const { return std::tie(request_.rank, id_); }
    Obstacle obstacle_to(const Request& other) const;  // by the granted and kept data

    const graph::DatabaseNo database_;
    State state_ = State::kAbsent;
    uint64_t id_ = 0;
    Request request_;
    KeptData kept_needed_, kept_guessed_;
    Wait wait_;
    Entry* blocker_ = nullptr;
    std::vector<Entry*> blocked_;
  };

  explicit ReservationTable(const env::Clock& clock) : clock_(clock) {}

  void request(Entry& entry, Request request);             // not while the entry waits
  void keep(Entry& entry);                                 // the granted request, which must be exact
  void keep_only(Entry& entry, const Footprint& guessed);  // gives up all other kept data
  void leave(Entry& entry);
  // Whether a write that takes effect at once would change data of an entry other than `own`, which may be null.
  bool is_reserved(graph::DatabaseNo database, const graph::WriteSet& written, const Entry* own);
  void tick();  // applies the time limits; call often while entries wait

  const absl::btree_map<uint64_t, Entry*>& entries() const { return entries_; }
  const absl::btree_map<uint64_t, Entry*>& waiters() const { return waiters_; }
  bool is_consistent() const;  // checks the invariants 2 and 3

  static Obstacle obstacle_between(const Footprint* needed, const Footprint* guessed, const Request& other);

 private:
  using Blocker = std::pair<Entry*, Obstacle>;
  Blocker find_blocker(const Entry& entry, const Request& request, const Entry* likely = nullptr);
  bool remove_if_lapsed(Entry& entry);
  void remove(Entry& entry);
  void drop_kept(Entry& entry);
  void grant(Entry& entry);
  void end_wait(Entry& entry, State next);
  void block(Entry& waiter, Blocker blocker);
  void unblock(Entry& waiter);
  void break_cycle(Entry& waiter);
  void unsettle(Entry& waiter);
  void unsettle_behind(Entry& changed);
  void settle();

  const env::Clock& clock_;
  uint64_t last_number_ = 0;                              // of an entry or a wait
  absl::btree_map<uint64_t, Entry*> entries_;             // by id
  absl::btree_map<uint64_t, Entry*> waiters_, barriers_;  // by the number of the wait
  HolderIndex index_;
  std::vector<Entry*> unsettled_;  // waiters without a blocker; empty between calls
};

}  // namespace graft::replication
