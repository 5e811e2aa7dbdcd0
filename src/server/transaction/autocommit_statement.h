#pragma once

// An autocommit statement, from its text to its last row. This class has what all kinds of statement share: the start,
// the ticket for which a handover waits, the audit entry and the answer. Each kind has a class of its own:
//
//   StatementResult  a read
//   LaneStatement    a write of one commit; its rows are available once it commits
//   Batches          IN TRANSACTIONS, which commits batch by batch while its rows are fetched
//   Copy             a copy of a database: a write, and then many short commits
//   BulkChange       a change of a whole label, in many short commits
//
// Io role, unless a method says otherwise. Worker tasks keep the statement alive.

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "cypher/query.h"
#include "server/audit/transaction_entries.h"
#include "server/bolt/messages.h"
#include "server/statement/leader_work.h"
#include "server/statement/statement_start.h"

namespace graft::server {

class LaneStatement;

class AutocommitStatement final : public StatementStart {
 public:
  // flow: the waiting client's; must outlive every wait.
  AutocommitStatement(RequestFlow& flow, StatementSetting setting, Statement statement, TransactionExtra extra);
  ~AutocommitStatement() override;

  // Calls back when rows can be fetched: the first ones of a read, or all of a write.
  void run(StatementMeter& meter, Done done);
  // Calls back when about `rows` more rows or `bytes` more bytes are buffered, or the result ends.
  void produce(size_t rows, size_t bytes, Done done);

  const std::shared_ptr<StatementResult>& result() const { return result_; }
  // The user's rights when the statement began.
  const std::shared_ptr<const graph::AccessRights>& rights() const { return setting_.rights; }
  const DatabaseChoice& database() const { return *setting_.database; }
  // The bookmark of the version read or committed; never older than the client's own.
  std::string bookmark() const;
  // Whether a part of the statement may have taken effect. The statement must then be neither run again nor forwarded.
  bool has_had_effect() const { return has_had_effect_; }
  // Whether the statement has called a procedure that changes the members. Io role.
  bool changes_members() const { return changes_members_; }
  uint64_t memory_bytes() const { return result_ == nullptr ? 0 : result_->memory_bytes(); }

  // Aborts the statement between fetches and frees its resources. over() then returns the reason.
  void end(Error why);
  const std::optional<Error>& over() const { return over_; }
  // It has not run yet, and waits for this member to catch up with a bookmark or the leader.
  bool awaits_version() const { return awaits_version_; }
  // What to tell the client if the statement is aborted now. A write has been committed before its first row is read.
  Error abort_error(Error why) const;

 private:
  class Batches;
  class SteppedWrite;
  class Copy;
  class BulkChange;

  std::shared_ptr<AutocommitStatement> self() {
    return std::static_pointer_cast<AutocommitStatement>(shared_from_this());
  }

  Result<StartVersion> start_version() override;
  Status enter_database() override;
  Status follow_use(const std::string& used, cypher::Effects effects) override;
  PastVersions::View present() const override;
  void release_version(StartAction wait) override;
  void call_server() override;
  void renew_version(Freshness needed, Done done) override;
  void started(Status status) override;

  // Returns false if a handover pauses new work. The statement then starts again after the pause.
  bool begin_leader_work(bool can_move);
  void begin_audit();
  Error reported_error(Error error) const;
  void finish(Status status);
  // For each commit of the statement. `then` follows on the io role, unless the client has left.
  replication::CommitCallback on_commit(replication::CommitCallback then);
  // Commits the statement as one write. Then either `instead` returns true, or the statement is answered.
  void write(std::function<bool(const Result<replication::CommitOutcome>&)> instead = nullptr);
  void repeat(const FirstAnswer& first, const replication::CommitOutcome& outcome);
  void written(const replication::CommitOutcome& outcome);
  void await_members(const replication::CommitOutcome& outcome, env::Duration time);
  void committed(const Result<replication::CommitOutcome>& outcome, RecordBuffer rows = RecordBuffer(),
                 std::optional<cypher::PlanDescription> profile = std::nullopt);
  void run_copy(std::string source);  // autocommit_copy.cc
  void run_bulk_change();             // autocommit_bulk_change.cc

  Statement statement_;
  const TransactionExtra extra_;
  Done done_;

  // While it starts.
  replication::ReadVersion version_;
  PastVersions::View newest_;                // of version_, in database 0
  Freshness awaited_ = Freshness::kUnknown;  // what the version is known to contain from a wait

  std::optional<TransactionEntries> audited_;  // of a change that has been admitted
  LeaderWork leader_work_{flow_, services_};
  bool has_had_effect_ = false, changes_members_ = false;
  replication::Position position_;  // of the version that was read, or of the commit
  bool is_committed_ = false;
  bool awaits_version_ = false;
  std::unique_ptr<Batches> batches_;  // null for the other kinds
  std::optional<replication::CommitOutcome> bulk_outcome_;
  std::optional<graph::DatabaseNo> last_before_copy_;  // set for a copy: the highest number at its start
  std::optional<Error> over_;
};

}  // namespace graft::server
