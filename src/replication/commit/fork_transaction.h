#pragma once

// A transaction that runs beside the lane: on a fork of `applied`, or of the head after a wait for a reservation. Its
// reads count only after its commit, or after Replica::confirm. It ends with the leadership in which it began.
//
// The transaction keeps the reads of its answered statements apart from those of the current run. If only the current
// run has read stale data, a new fork can therefore take over the earlier work, which is called a refresh (ADR 0008).
//
// The calls follow these phases, and check that they do:
//
//         begin_statement(), run(),                begin_commit()              a firm claim_for_commit()
//         refresh() or repeat()
//   kNew ──────────────────────────► kStatements ────────────────► kCommitting ─────────────────────────► kClaimed
//                                         │                             │
//                                         └────────► kReplaced ◄────────┘
//                                    after a stale claim, by another transaction's refresh() or repeat()
//
// A statement runs between begin_statement() and claim(), and is answered after end_statement().
//
// Any role, one at a time. Destroying the transaction rolls it back.

#include <atomic>
#include <memory>
#include <optional>
#include <span>

#include <absl/functional/function_ref.h>

#include "replication/commit/chain.h"
#include "replication/commit/contention/footprint.h"
#include "replication/commit/requests.h"

namespace graft::replication {

class Reservation;
class Reservations;

// The value for LaneJob::undrops. Returns nullopt for a missing database, and for database 0, which is never undropped.
std::optional<uint64_t> undrops_of(const storage::VersionRef& version, graph::DatabaseNo database);

class ForkTransaction {
 public:
  // Works in the database that the base is bound to. `reservation` is that of an earlier run, or null.
  ForkTransaction(std::shared_ptr<storage::Store> store, std::shared_ptr<Leadership> leadership, AppliedPoint base,
                  Position position, std::shared_ptr<Reservations> reservations,
                  std::shared_ptr<Reservation> reservation = nullptr);
  ~ForkTransaction();

  graph::GraphTransaction& graph() { return *transaction_; }
  // Begins anew in another database, on the same version. The former graph() is gone.
  void use(graph::DatabaseNo database);
  graph::DatabaseNo database() const { return base_.version.root(); }
  std::optional<uint64_t> undrops() const { return undrops_of(base_.version, database()); }
  Position read_position() const { return position_; }
  bool outlived_term() const { return !leadership_->alive; }  // then only confirmed reads can go on
  bool has_written() const;                                   // or locked
  // Whether the reads and changes so far are so few that a thread with other clients may claim or check them.
  bool is_small() const;

  // ---- the statements of an explicit transaction
  void begin_statement(const StatementTag& statement);  // call before each run
  bool holds_intents() const;
  bool holds_reads() const;  // whether claim() reserves all that the statement reads
  // Reserves and validates a run, before its answer leaves. Unless the claim is firm, call Replica::renew and then this
  // method again, or withdraw(). Without may_guess, the run reserves no intents.
  Claim claim(bool may_guess = true);
  bool has_read_stale_data() const;  // in a run that has not been claimed
  void end_statement();              // the client gets the answer, so the run's reads can no longer be given up
  // Runs `work`, whose reads belong to statements that have been answered.
  Status read_for_earlier_statements(absl::FunctionRef<Status()> work);
  // These bring a new transaction to where `old` was before its current run, and return false if they cannot. A refresh
  // needs the earlier reads to be unchanged, and adds the increments to the newer numbers. A repetition runs the
  // statements again, and may follow a failed refresh.
  bool can_be_refreshed() const;
  bool refresh(ForkTransaction& old);
  bool repeat(ForkTransaction& old, ClientWrite& statements);
  // Call after the last statement. Later transactions then reserve the kinds of reads that this one has overwritten.
  void end_statements(Ending ending);
  void withdraw();           // ends the reservation and its wait, and takes no other before the commit
  void set_idle(bool idle);  // true: the server has just answered, and it is the client's turn

  // ---- the commit
  Status run(ClientWrite& write);  // as the whole transaction
  void begin_commit();             // triggers and deferred checks count as one more statement
  Claim claim_for_commit();
  const graph::ReadSet& read_set() const;  // all reads; only after a firm claim_for_commit(), if there was any claim
  // Replays this transaction's changes on the lane's head. The replay has this transaction's read restriction, so that
  // an error quotes no hidden value. Returns kConflict if the changes no longer fit the head.
  Status replay_on(graph::GraphTransaction& head, std::string_view change_set,
                   std::span<const graph::Addition> additions = {});

  const std::shared_ptr<Leadership>& leadership() const { return leadership_; }
  storage::VersionNo base() const { return base_.version.number(); }
  const AppliedPoint& base_point() const { return base_; }
  const std::shared_ptr<Reservation>& reservation();
  void allow_huge(uint64_t max_change_bytes);  // see GraphTransaction

  Requester requester;       // set before the first statement
  Author author;             // set before the commit
  bool reads_ahead = false;  // the base was not applied yet, so read_position() is too early
  FateCallback pipeline;     // if set, the commit may call back once it is proposed, and reports its fate here

 private:
  enum class Phase : uint8_t { kNew, kStatements, kCommitting, kClaimed, kReplaced };
  struct Run {  // from its first claim until its answer
    enum class State : uint8_t { kNew, kRequested, kStale } state = State::kNew;
    std::shared_ptr<const Footprint> own;              // the run's reads, and its writes and locks
    std::shared_ptr<const Footprint> needed, guessed;  // see ReservationTable::Request
  };

  bool takes_statements() const { return phase_ == Phase::kNew || phase_ == Phase::kStatements; }
  void check_may_replace(const ForkTransaction& old) const;
  void take_place_of(ForkTransaction& old);
  void open_fork();
  bool is_exempt() const;
  std::shared_ptr<const Footprint> make_footprint(graph::ReadSet read, graph::WriteSet written) const;
  void take_run();
  void take_earlier_reads();
  Claim reserve_and_validate(bool needs_reads);
  bool is_unchanged(const graph::ReadSet& read) const;
  bool is_current(const std::shared_ptr<const Footprint>& data);

  const std::shared_ptr<Reservations> reservations_;
  std::shared_ptr<Reservation> reservation_;
  Phase phase_ = Phase::kNew;
  std::atomic<bool> withdrawn_{false};
  uint64_t max_change_bytes_ = 0;  // 0: it cannot become huge

  // The answered statements.
  graph::ReadSet earlier_reads_;
  graph::ReadSet earlier_increments_;  // has no terms
  graph::GraphTransaction::Progress earlier_changes_;
  bool holds_earlier_ = false;  // the reservation has kept all their reads and writes
  Run run_;

  uint64_t validations_ = 0;
  graph::WriteSet later_writes_;  // see is_current()
  storage::VersionNo later_writes_end_ = 0;

  std::shared_ptr<storage::Store> store_;  // destroyed after everything that lives in it
  std::shared_ptr<Leadership> leadership_;
  AppliedPoint base_;
  Position position_;
  std::shared_ptr<graph::ReadSet> new_reads_;  // since the last claim, and all increments
  std::unique_ptr<graph::GraphTransaction> transaction_;
};

}  // namespace graft::replication
