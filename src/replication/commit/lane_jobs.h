#pragma once

// The lane's jobs, and the transaction that runs beside the lane until a CommitJob commits it.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "graph/read/read_set.h"
#include "replication/commit/lane.h"
#include "replication/commit/requests.h"
#include "replication/commit/turns.h"

namespace graft::replication {

// The log index and counters of a finished job.
using JobCallback = std::function<void(const Result<raft::LogIndex>&, const graph::WriteCounters&)>;

// Works on a fork of `applied` and records a read set. Ends with the leadership in which it began.
class ForkTransaction final : public ExplicitTransaction {
 public:
  // turn: null when the transaction does not take turns. began: Turns::ended() before the base was chosen. It works in
  // the database that the base is bound to.
  ForkTransaction(std::shared_ptr<storage::Store> store, std::shared_ptr<Leadership> leadership, AppliedPoint base,
                  Position position, std::shared_ptr<Turn> turn, uint64_t began);
  ~ForkTransaction() override;

  graph::GraphTransaction& graph() override { return *transaction_; }
  void use(graph::DatabaseNo database) override;
  graph::DatabaseNo database() const { return base_.version.root(); }
  Position read_position() const override { return position_; }
  bool outlived_term() const override { return !leadership_->alive; }
  bool take_turn(std::string_view statement, bool shown) override;

  const std::shared_ptr<Leadership>& leadership() const { return leadership_; }
  storage::VersionNo base() const { return base_.version.number(); }
  const AppliedPoint& base_point() const { return base_; }
  const graph::ReadSet& read_set() const { return *read_set_; }
  const std::shared_ptr<Turn>& turn() const { return turn_; }

  // Runs a write as the whole transaction.
  Status run(std::shared_ptr<ClientWrite> write);
  bool may_need_repair() const { return write_ != nullptr; }
  // See ClientWrite::repair. Adds to the counters. kConflict.
  Status repair(graph::GraphTransaction& on_head, graph::WriteCounters* counters) const;

 private:
  const std::shared_ptr<Turn> turn_;  // destroyed last: others resume once the commit is visible
  const uint64_t began_;
  std::shared_ptr<storage::Store> store_;  // destroyed after everything that lives in it
  std::shared_ptr<Leadership> leadership_;
  AppliedPoint base_;
  Position position_;
  std::shared_ptr<graph::ReadSet> read_set_;
  std::unique_ptr<graph::GraphTransaction> transaction_;
  std::shared_ptr<ClientWrite> write_;  // null: an explicit transaction
};

// The client's error when its change set does not fit the head.
Error commit_error(Error error);

// The client's error when a statement has run too often.
Error kept_conflicting(const std::string& last_reason);

// A statement in a transaction of its own.
class AutocommitJob final : public LaneJob {
 public:
  // beside: takes over a job that exceeds the lane's budget or writes more than max_bytes. Null: the job has
  // the long budget, and fails with kConflict beyond it.
  AutocommitJob(std::shared_ptr<ClientWrite> write, std::function<void()> beside, size_t max_bytes, JobCallback done)
      : write_(std::move(write)), beside_(std::move(beside)), max_bytes_(max_bytes), done_(std::move(done)) {
    database = write_->database();
    for_client = true;
  }
  Result<Next> run(graph::GraphTransaction& transaction, const Chain::Batch& batch,
                   const RecentWrites& recent_writes) override;
  bool is_short() const override { return beside_ != nullptr; }
  void finish(const Result<raft::LogIndex>& result) override { done_(result, counters); }

 private:
  std::shared_ptr<ClientWrite> write_;
  std::function<void()> beside_;
  const size_t max_bytes_;
  JobCallback done_;
};

// Repeats a transaction's work in another one. Created entities get the same ids as before, since the client may know
// them.
class Repetition final : public ClientWrite {
 public:
  Repetition(std::shared_ptr<ClientWrite> write, std::shared_ptr<const graph::GivenIds> ids, Author author)
      : write_(std::move(write)), ids_(std::move(ids)), author_(std::move(author)) {}
  Result<Outcome> run(graph::GraphTransaction& transaction, Budget budget) override;
  bool cancelled() const override { return write_->cancelled(); }
  Author author() const override { return author_; }
  graph::DatabaseNo database() const override { return write_->database(); }

 private:
  const std::shared_ptr<ClientWrite> write_;
  const std::shared_ptr<const graph::GivenIds> ids_;
  const Author author_;
};

// The commit of a transaction that ran beside the lane. If nobody has written since it began, its fork is sealed as it
// stands; otherwise it is validated and replayed. If others wrote what it had read, it is repeated here, where
// possible.
class CommitJob final : public LaneJob {
 public:
  // again: the whole transaction, or null. beside: takes `again` over when that exceeds the lane's budget.
  CommitJob(std::unique_ptr<ForkTransaction> transaction, std::string change_set, graph::WriteCounters counters,
            std::shared_ptr<ClientWrite> again, std::function<void()> beside, JobCallback done)
      : transaction_(std::move(transaction)),
        change_set_(std::move(change_set)),
        written_(std::move(counters)),
        again_(std::move(again)),
        beside_(std::move(beside)),
        done_(std::move(done)) {
    author = transaction_->author;
    database = transaction_->database();
    for_client = true;
  }
  Result<Next> run(graph::GraphTransaction& transaction, const Chain::Batch& batch,
                   const RecentWrites& recent_writes) override;
  // If other jobs are waiting, applies only from kReadyBytes up, where a replay costs more than a separate batch.
  std::optional<Ready> ready(const Chain::Batch& batch, const RecentWrites& recent_writes, bool others_wait,
                             Header header) override;
  bool is_short() const override { return change_set_.size() <= kShortBytes && !transaction_->may_need_repair(); }
  void finish(const Result<raft::LogIndex>& result) override { done_(result, repeated_ ? counters : written_); }

  static constexpr size_t kReadyBytes = 64 << 10;
  static constexpr size_t kShortBytes = 4 << 10;

 private:
  Status replay(graph::GraphTransaction& transaction, const RecentWrites& recent_writes);

  std::unique_ptr<ForkTransaction> transaction_;
  std::string change_set_;
  graph::WriteCounters written_;
  std::shared_ptr<ClientWrite> again_;
  std::function<void()> beside_;
  JobCallback done_;
  bool repeated_ = false;
};

// A write that the cluster makes itself: membership records, the end of a schema task, dropping staged parts.
class SystemJob final : public LaneJob {
 public:
  using Work = std::function<Status(graph::GraphTransaction&)>;
  SystemJob(Work work, std::optional<ConfigurationChange> change,
            std::function<void(const Result<raft::LogIndex>&)> done, graph::DatabaseNo in = 0)
      : work_(std::move(work)), change_(change), done_(std::move(done)) {
    database = in;
  }
  Result<Next> run(graph::GraphTransaction& transaction, const Chain::Batch& batch,
                   const RecentWrites& recent_writes) override;
  std::optional<ConfigurationChange> configuration_change() const override { return change_; }
  void finish(const Result<raft::LogIndex>& result) override { done_(result); }

 private:
  Work work_;
  std::optional<ConfigurationChange> change_;
  std::function<void(const Result<raft::LogIndex>&)> done_;
};

}  // namespace graft::replication
