#pragma once

// One write's entry in the table of reservations, kept across its runs. This class decides on the guesses, the rank
// and the width of the write's requests.

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "replication/commit/contention/reservations.h"

namespace graft::replication {

// A new Reservation reserves nothing. release() and set_idle() may be called at any time; the other methods belong to
// the thread that has the write.
class Reservation final : public ReservationTable::Entry {
 public:
  using Data = std::shared_ptr<const Footprint>;

  Reservation(std::shared_ptr<Reservations> all, std::shared_ptr<Leadership> leadership, graph::DatabaseNo database,
              Requester requester);
  ~Reservation() override { release(); }

  // Each of these replaces the last request, unless that was kept. Call wait() next, unless request() returns true.
  bool request(Data needed, Data guessed = nullptr);
  void reserve_database();
  void queue(graph::WriteSet written);  // for a write that Reservations::admit has refused
  // Call when a run has read stale data. Repeated losses of one statement widen its request. Returns true if wait() has
  // to follow.
  bool lose(bool may_widen = true);

  // Calls `done` once the request is granted, possibly before returning. Passes an error if the wait is aborted or too
  // many writes are waiting. Waiting blocks no thread.
  void wait(std::function<void(Status)> done);
  void keep();  // the granted request, until release()
  bool has_request() const { return has_request_; }
  bool take_loss() { return has_lost_.exchange(false); }  // whether kept data was dropped since the last call
  void set_idle(bool idle);
  void release();
  Error explain(const Error& conflict) const;  // for the client, with the reason why the write has lost its data

  // ---- for explicit transactions
  // has_written: the transaction has written or locked before. Has no effect for another run of the same statement.
  void begin_statement(const StatementTag& statement, bool has_written);
  Attempt::Match retry() const { return attempt_.match(); }
  // Call after each run of a statement. Returns the data that the transaction will probably need, or null.
  Data guess(const std::vector<graph::LoggedRead>& log, const graph::ReadSet& read, const graph::WriteSet& written);
  bool holds_intents() const { return intents_.has_any(); }
  void begin_commit();
  void learn(const graph::WriteSet& written, Ending ending);
  void remember_failure() { attempt_.note_failure(); }  // the client receives a conflict error

  const std::shared_ptr<Leadership>& leadership() const { return leadership_; }

 private:
  friend class Reservations;
  using Shape = std::shared_ptr<const std::string>;
  static constexpr env::Duration kNotIdle = env::Duration::max();

  bool has_lapsed() const override;
  void on_loss() override;
  void on_eviction(ReservationTable::Eviction cause) override;
  void set_evicted(bool is_evicted);
  void on_blocked() override;
  void on_unblocked(Entry& blocker, env::Duration waited) override;
  void on_wait_ended() override ABSL_NO_THREAD_SAFETY_ANALYSIS;  // the table's caller has the lock

  const std::shared_ptr<Reservations> all_;
  const std::shared_ptr<Leadership> leadership_;
  const Requester requester_;

  // The state of the thread that has the write.
  TransactionIntents intents_;
  Attempt attempt_;
  StatementTag statement_;
  Data needed_;     // of the last request
  int losses_ = 0;  // of the current statement
  bool has_request_ = false, is_committing_ = false, was_stale_ = false;

  std::atomic<env::Duration> idle_since_{kNotIdle}, longest_wait_{env::Duration(0)};
  std::atomic<bool> has_lost_{false}, was_contended_{false};
  std::atomic<ReservationTable::Eviction> last_eviction_{ReservationTable::Eviction::kNone};
  std::atomic<env::Duration> lapsed_pause_{kNotIdle};  // the length of that lapse's pause; kNotIdle while it lasts
  std::atomic<bool> has_entered_{false};               // false: release() needs no lock

  // The state that the lock of Reservations guards, like the base class. All but `done` and `is_evicted` serves the
  // statistics.
  struct Shared {
    std::function<void(Status)> done;
    bool is_evicted = false;  // the write has lost its data to a waiter, and has kept none since
    StatementTag requesting;
    std::vector<std::pair<Shape, ReservationTable::Request>> first_requests;
    std::string blocking_user;
    Shape blocking_shape;
    env::Duration waits_since{0}, waited{0};
    std::optional<env::Duration> outlasts_since;  // the start of the first wait for this holder that was given up
  } shared_;
};

}  // namespace graft::replication
