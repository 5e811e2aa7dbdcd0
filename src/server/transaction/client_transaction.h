#pragma once

// An explicit transaction, from BEGIN to COMMIT or ROLLBACK: the graph that it works on, its open results, and its
// history, so that it can be replayed on a newer version after a conflict (ADR 0008).
//
//                run()                 a stale or blocked claim
//   kIdle ◄──────────────────► kStatement ◄────────────────────► kAwaitingRenewal
//     │      the first reply                  the reservation
//     └── commit() ──► kCommit
//
// end() can abort the transaction in each of these states.
//
// Io role, unless a method says otherwise. A running worker task keeps the transaction alive and has exclusive access
// to everything but over(). Destroy it on a worker: there may be a lot of memory to free.

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "server/audit/transaction_entries.h"
#include "server/bolt/messages.h"
#include "server/statement/keyed_transaction.h"
#include "server/statement/statement_start.h"
#include "server/transaction/read_confirmation.h"
#include "server/transaction/transaction_history.h"
#include "server/transaction/transaction_mobility.h"

namespace graft::server {

class ClientTransaction : public std::enable_shared_from_this<ClientTransaction> {
 public:
  // flow: the waiting client's; must outlive every wait.
  ClientTransaction(RequestFlow& flow, StatementSetting setting, TransactionExtra extra,
                    std::optional<Continuation> continuation);

  // Receives this transaction, ready for statements. On the leader it may write. Elsewhere it reads a linearizable
  // version, and its writes fail and name the leader.
  using Begun = std::function<void(Result<std::shared_ptr<ClientTransaction>>)>;
  void begin(Begun done);
  bool may_write() const { return graph_->writer != nullptr; }
  const TransactionExtra& extra() const { return extra_; }
  const TimeLimit& time_limit() const { return limit_; }  // from now on

  // Runs a statement until its first rows are ready, or all rows of a write. Calls back with the result's number.
  void run(std::shared_ptr<Statement> statement, StatementMeter& meter, std::function<void(Result<int64_t>)> done);
  // Null: there is no such result, or it was closed.
  std::shared_ptr<StatementResult> result(int64_t number) const;
  // The user's rights when the last statement began.
  const std::shared_ptr<const graph::AccessRights>& rights() const { return setting_.rights; }
  const DatabaseChoice& database() const { return *setting_.database; }
  int64_t last_result() const { return next_result_ - 1; }
  // False if there are no rows to fetch and no error to report.
  bool has_results() const { return over_ || !results_.empty(); }
  bool has_unread_rows() const { return !over_ && !results_.empty(); }
  // Calls back when roughly the given number of further rows or bytes is buffered, or the result ends.
  void produce(std::shared_ptr<StatementResult> result, size_t rows, size_t bytes, std::function<void(Status)> done);
  // The client is being sent rows. It is not silent as long as it keeps fetching.
  void note_fetch() { set_idle(true); }
  void note_long_request() { set_idle(false); }  // the time for decoding it is not a pause of the client
  void close_result(int64_t number) { results_.erase(number); }

  // The last call. Calls back with the bookmark's position.
  void commit(std::function<void(Result<replication::Position>)> done);

  // Aborts the transaction and frees its resources, now or when the worker finishes. over() then returns the reason.
  void end(Error why);
  // The client drops the transaction. Its changes no longer count against the next one, although they are freed later.
  // A statement that waits for other writers stops, or it would keep the transaction alive.
  void drop();
  // The reason the transaction is no longer usable, if any.
  std::optional<Error> over() const;
  uint64_t memory_bytes() const { return over_ || !setting_.account ? 0 : setting_.account->used(); }
  // Not while a worker has it. Null: it has ended.
  const graph::GraphView* view() const { return over_ ? nullptr : &graph_->present(); }

  // See TransactionMobility.
  env::Duration earlier_age() const { return mobility_.age(); }
  void count_request(size_t bytes) { mobility_.count_request(bytes); }
  std::optional<TransactionNote> take_note(int64_t number, bool with_bookmark);
  std::function<void(TransactionNote)> send_note;  // for a note that belongs to no reply; may be null
  bool give_way_to_handover() { return mobility_.give_way_to_handover(); }
  bool has_outlived_leader() const { return !over_ && may_write() && graph_->writer->outlived_term(); }
  // Whether the next leader waits for this transaction, so that a statement which still runs here only delays the move.
  bool is_awaited_elsewhere() const {
    return mobility_.moves_at_once() && leadership_ != nullptr && !leadership_->alive;
  }

 private:
  enum class State : uint8_t { kIdle, kStatement, kAwaitingRenewal, kCommit };

  // Shared with the results: a worker may run one when the transaction is gone.
  struct Graph {
    std::unique_ptr<replication::ForkTransaction> writer;  // on the leader, access mode WRITE
    std::shared_ptr<const graph::GraphView> reader;        // otherwise: a pinned version
    PastVersions::View past;                               // read in place of either, once a statement has needed it
    bool confirmed = false;                                // the version that the writer reads
    std::shared_ptr<ReadConfirmation> confirmation;        // null: not requested ahead
    bool is_outdated = false;  // an answer no longer holds on the newest version, so the writer can only read
    const graph::GraphView& present() const { return writer != nullptr ? writer->graph().view() : *reader; }
  };

  class Step;  // a statement until its first reply: transaction_step.h

  void bind(const StatementSetting& setting);
  // A member without a leader cannot know that a database does not exist: it may have missed its creation.
  Status choose_known_database(const graph::GraphView& newest, std::string_view name, StatementSetting* setting) const;
  // `done` is never stored in the transaction: in begin_again() it owns a statement, which owns the transaction.
  void begin_write(Begun done);
  void begin_read(Freshness freshness, Begun done);
  void begin_without_leader(const Error& reason, const Begun& done);
  void begun(std::shared_ptr<Graph> graph, replication::Position position, const Begun& done);
  void set_idle(bool idle);
  std::function<void(bool)> holding_observer();  // for Requester::on_holding_changed
  // Calls back with `outcome` once the writer's reads are confirmed (Replica::confirm), or with the reason why not.
  void confirm(Status outcome, std::function<void(Status)> done);
  Status add_receipt();
  Status check_for_commit();  // any role
  void send_commit(std::function<void(Result<replication::Position>)> done);
  void begin_again(StatementStart::Done done);
  std::function<void(Result<replication::Position>)> recorded(std::function<void(Result<replication::Position>)> done);

  RequestFlow& flow_;
  StatementSetting setting_;
  const StatementServices& services_;
  const TransactionExtra extra_;
  TransactionMobility mobility_;
  const TimeLimit limit_;
  env::Duration deadline_{0};
  std::shared_ptr<env::Duration> first_time_;  // see ExecutionOptions::transaction_time
  // The writer's. A worker may exchange the writer, but not its leadership.
  std::shared_ptr<const replication::Leadership> leadership_;
  bool writes_ = false;  // a statement has begun that writes, or that gets a receipt

  std::shared_ptr<Graph> graph_ = std::make_shared<Graph>();
  replication::Position position_;
  replication::Position confirmed_position_;  // the bookmark of a writer that ends without changes
  std::map<int64_t, std::shared_ptr<StatementResult>> results_;
  int64_t next_result_ = 0;
  Freshness freshness_;                      // that the transaction's version must have
  std::weak_ptr<RunningTransaction> entry_;  // in the registry
  bool is_bound_by_use_ = false;             // USE has chosen the database
  // Describes another database whose present the transaction has read. It then keeps its version, and cannot write.
  std::optional<std::string> other_database_;
  std::shared_ptr<TransactionHistory> history_;  // with a writer
  std::optional<KeyedTransaction> keyed_;        // with a writer and an idempotency key
  std::shared_ptr<Canceller> commit_canceller_;  // set once the writer has its requester
  State state_ = State::kIdle;
  std::optional<Error> over_;
  TransactionEntries entries_;
  int elections_awaited_ = 0;
  std::optional<Error> leaderless_;  // no leader was known: only queries about this server are served
};

}  // namespace graft::server
