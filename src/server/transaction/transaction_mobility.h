#pragma once

// The leader's side of moving an explicit transaction (ADR 0037). It knows whether the transaction can move, and tells
// that to a handover by a ticket, and to the client's member by notes. If the transaction has come from another leader,
// its statements get their earlier times, random numbers and ids here.
//
// Io role. A worker that runs one of the transaction's statements may call the methods for the start of a statement.

#include <atomic>
#include <optional>
#include <string>

#include "server/bolt/continuation.h"
#include "server/statement/leader_work.h"

namespace graft::server {

class TransactionMobility {
 public:
  // Without a continuation, nobody keeps the transaction's requests for a leader that can take them.
  TransactionMobility(RequestFlow& flow, const StatementServices& services, std::optional<Continuation> continuation);

  env::Duration age() const { return earlier_.age; }  // when it began here
  void begin_on_leader();
  void count_request(size_t bytes);
  void end();
  // Whether the client's member moves the transaction as soon as it knows another leader.
  bool moves_at_once() const { return told_.holds_data; }
  bool is_arriving() const { return is_arriving_; }  // it repeats the statements that it had run on the former leader

  // ---- the start of a statement. Statements count from 0
  void supply_sources(uint64_t statement, StatementSources& sources) const;
  // The three try_ methods return false while a handover holds the step back. Then call work().begin_later().
  bool try_begin_statement(graph::DatabaseNo database, cypher::Effects effects, bool writes);
  void before_run(uint64_t statement, replication::ForkTransaction& writer);

  // is_short: running all statements so far again would be quick.
  bool try_answer(uint64_t number, const Statement& statement, replication::ForkTransaction& writer, bool is_short);
  // Whether the answer that has been held back is better given by the next leader, on which the intents then hold.
  bool withholds_first_intents() const { return intents_ == replication::Intents::kFirst; }
  void answered(uint64_t statement, replication::ForkTransaction& writer);
  bool try_commit(bool is_small);
  LeaderWork& work() { return work_; }
  // Call while the client is silent. Returns false if a handover has waited too long, and the transaction cannot move.
  bool give_way_to_handover();

  // Returns nullopt if the client's member knows all of that already. `sources` may be null.
  std::optional<TransactionNote> take_note(uint64_t statement, graph::DatabaseNo database, StatementSources* sources,
                                           std::string bookmark);
  // A transaction that has lost its data to a waiter is no holder, so the next leader does not give that data back.
  // Returns the note that says so, if the client's member needs one.
  std::optional<TransactionNote> set_lost_data(bool has_lost_data);

 private:
  bool holds_data() const { return has_written_ && !has_lost_data_; }
  bool try_declare(replication::WorkKind kind_if_movable, bool writes);

  const StatementServices& services_;
  LeaderWork work_;
  std::optional<replication::WorkTicket> arrival_;
  std::atomic<bool> is_arriving_{false};
  bool can_move_;
  const Continuation earlier_;
  size_t request_bytes_ = 0;
  bool has_written_ = false, is_short_ = true;  // as of the last answer; a lock counts as a write
  bool has_lost_data_ = false;
  graph::DatabaseNo database_ = replication::kUnknownDatabase;
  replication::Intents intents_ = replication::Intents::kNone;
  uint64_t earlier_nodes_ = 0, earlier_relationships_ = 0;  // the number of ids before the current run
  StatementDraws untold_;
  TransactionNote told_;
  std::optional<graph::DatabaseNo> told_database_;
};

}  // namespace graft::server
