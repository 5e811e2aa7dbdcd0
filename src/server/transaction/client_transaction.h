#pragma once

// An explicit transaction, from BEGIN to COMMIT or ROLLBACK: the graph that it works on, its open results, and its
// history, so that it can be replayed on a newer version after a conflict (ADR 0008).
//
// Io role, unless a method says otherwise. A running worker task keeps the transaction alive and has exclusive access
// to everything but over(). Destroy it on a worker: there may be a lot of memory to free.

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "server/audit/transaction_entries.h"
#include "server/bolt/messages.h"
#include "server/statement/request_flow.h"
#include "server/statement/result.h"
#include "server/transaction/transaction_history.h"

namespace graft::server {

class ClientTransaction : public std::enable_shared_from_this<ClientTransaction> {
 public:
  // flow: the waiting client's; must outlive every wait.
  ClientTransaction(RequestFlow& flow, StatementSetting setting, TransactionExtra extra);

  // Receives this transaction, ready for statements. On the leader it may write. Elsewhere it reads a linearizable
  // version, and its writes fail and name the leader.
  using Begun = std::function<void(Result<std::shared_ptr<ClientTransaction>>)>;
  void begin(Begun done);
  const TransactionExtra& extra() const { return extra_; }
  const TimeLimit& time_limit() const { return limit_; }  // from now on

  // Runs a statement until its first rows are ready, or all rows of a write. Calls back with the result's number.
  void run(std::shared_ptr<Statement> statement, std::function<void(Result<int64_t>)> done);
  // Null: there is no such result, or it was closed.
  std::shared_ptr<StatementResult> result(int64_t number) const;
  // The user's rights when the last statement began.
  const std::shared_ptr<const graph::AccessRights>& rights() const { return setting_.rights; }
  const DatabaseChoice& database() const { return *setting_.database; }
  int64_t last_result() const { return next_result_ - 1; }
  // False if there are no rows to fetch and no error to report.
  bool has_results() const { return over_ || !results_.empty(); }
  // Calls back when roughly the given number of further rows or bytes is buffered, or the result ends.
  void produce(std::shared_ptr<StatementResult> result, size_t rows, size_t bytes, std::function<void(Status)> done);
  void close_result(int64_t number) { results_.erase(number); }

  // The last call. Calls back with the bookmark's position.
  void commit(std::function<void(Result<replication::Position>)> done);

  // Aborts the transaction and frees its resources, now or when the worker finishes. over() then returns the reason.
  void end(Error why);
  // The reason the transaction is no longer usable, if any.
  std::optional<Error> over() const;
  uint64_t changes_bytes() const { return changes_.bytes(); }
  uint64_t memory_bytes() const;  // with its results

 private:
  // Shared with the results: a worker may run one when the transaction is gone.
  struct Graph {
    std::unique_ptr<replication::ExplicitTransaction> writer;  // on the leader, access mode WRITE
    std::shared_ptr<const graph::GraphView> reader;            // otherwise: a pinned version
    PastVersions::View past;  // read in place of either, once a statement has needed it
    const graph::GraphView& present() const { return writer != nullptr ? writer->graph().view() : *reader; }
  };

  // A statement's state until its first reply.
  struct Step {
    std::shared_ptr<Statement> statement;
    std::function<void(Result<int64_t>)> done;
    std::shared_ptr<StatementResult> result;
    std::optional<cypher::ServerCall> call;  // for its handler
    env::Duration took{0};
    bool in_turn = true;  // false: other transactions are changing data that it used
    bool behind = false;  // it has not run, since it needs a linearizable version
    int renewals = 0;
    uint64_t changes_before = 0;  // bytes
  };

  Status renew_setting();
  void bind(const StatementSetting& setting);
  Result<bool> follow_use(const Statement& statement, const cypher::PreparedQuery& query);
  std::shared_ptr<const graph::GraphView> seen() const;
  void begin_write();
  void begin_read(bool linearizable);
  void begin_without_leader(const Error& reason);
  void begun(std::shared_ptr<Graph> graph, replication::Position position);

  bool hold_for_indexes(const std::shared_ptr<Statement>& statement, const std::function<void(Result<int64_t>)>& done);
  void begin_again(std::shared_ptr<Statement> statement, std::function<void(Result<int64_t>)> done,
                   const Status& waited);
  Result<bool> run_step(Step& step, RunOn role);
  Status run_call(Step& step, const cypher::ServerCall& call);
  Status run_write(Step& step);
  void ran(std::shared_ptr<Step> step, const Status& status);
  bool can_renew(const Step& step) const;
  void renew(std::shared_ptr<Step> step);
  Result<bool> run_renewed(Step& step, std::unique_ptr<replication::ExplicitTransaction> writer);
  void run_handler(const std::shared_ptr<Step>& step, const cypher::ServerCall& call);
  void opened(const Step& step);
  void record(const Step& step, const Status& status);
  std::function<void(Result<replication::Position>)> recorded(std::function<void(Result<replication::Position>)> done);

  RequestFlow& flow_;
  StatementSetting setting_;
  const StatementServices& services_;
  const TransactionExtra extra_;
  const TimeLimit limit_;
  env::Duration deadline_{0};
  Begun begun_;

  std::shared_ptr<Graph> graph_ = std::make_shared<Graph>();
  replication::Position position_;
  std::map<int64_t, std::shared_ptr<StatementResult>> results_;
  int64_t next_result_ = 0;
  bool linearizable_;  // whether its version is to be; see AutocommitStatement::needs_linearizable
  std::weak_ptr<RunningTransaction> entry_;      // in the registry
  bool used_ = false;                            // USE has chosen the database
  bool held_ = false;                            // its first statement has already waited for indexes
  cypher::MemoryShare changes_;                  // memory held by the writer
  std::shared_ptr<TransactionHistory> history_;  // with a writer
  std::optional<Error> over_;
  TransactionEntries entries_;
  std::optional<Error> leaderless_;  // no leader was known: only queries about this server are served
};

}  // namespace graft::server
