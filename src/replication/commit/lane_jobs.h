#pragma once

// The lane's jobs, and the transaction that runs beside the lane until a CommitJob commits it.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "graph/read/read_set.h"
#include "replication/commit/lane.h"
#include "replication/commit/requests.h"
#include "replication/commit/write_route.h"

namespace graft::replication {

// The value for LaneJob::undrops. Returns nullopt for a missing database, and for database 0, which is never undropped.
std::optional<uint64_t> undrops_of(const storage::VersionRef& version, graph::DatabaseNo database);

// The log index and counters of a finished job.
using JobCallback = std::function<void(const Result<raft::LogIndex>&, const graph::WriteCounters&)>;

// Works on a fork of `applied` or of the head, and records a read set. Ends with the leadership in which it began.
class ForkTransaction final : public ExplicitTransaction {
 public:
  // It works in the database that the base is bound to. reservation: of an earlier run; else it makes its own, when it
  // needs one.
  ForkTransaction(std::shared_ptr<storage::Store> store, std::shared_ptr<Leadership> leadership, AppliedPoint base,
                  Position position, std::shared_ptr<Reservations> reservations,
                  std::shared_ptr<Reservation> reservation = nullptr);
  ~ForkTransaction() override;

  graph::GraphTransaction& graph() override { return *transaction_; }
  void use(graph::DatabaseNo database) override;
  graph::DatabaseNo database() const { return base_.version.root(); }
  std::optional<uint64_t> undrops() const { return undrops_of(base_.version, database()); }
  Position read_position() const override { return position_; }
  bool outlived_term() const override { return !leadership_->alive; }
  bool reserve_as_remembered() override;
  void begin_statement(const StatementTag& statement) override;
  bool reserves_reads() override { return !withdrawn_ && reservation()->reserves_reads(*read_set_); }
  Claim claim(bool is_repeatable) override;
  void end_statements(Ending ending) override;
  bool is_small() const override;
  void withdraw() override;
  void set_idle(bool idle) override;

  const std::shared_ptr<Leadership>& leadership() const { return leadership_; }
  storage::VersionNo base() const { return base_.version.number(); }
  const AppliedPoint& base_point() const { return base_; }
  const graph::ReadSet& read_set() const { return *read_set_; }
  const std::shared_ptr<Reservation>& reservation();
  // Like claim(), but validates all reads.
  Claim claim_for_commit();

  void allow_huge(uint64_t max_change_bytes);  // see GraphTransaction
  // Runs a write as the whole transaction.
  Status run(ClientWrite& write);
  // Replays this transaction's changes on the lane's head. The replay has this transaction's read restriction, so that
  // an error quotes no hidden value. Returns kConflict if the changes no longer fit the head.
  Status replay_on(graph::GraphTransaction& head, std::string_view change_set);

  bool reads_ahead = false;  // its base was not applied yet, so read_position() is too early
  FateCallback pipeline;     // if set, the commit may call back once it is proposed, and reports its fate here

 private:
  bool extend_claim();
  void copy_footprint();

  const std::shared_ptr<Reservations> reservations_;
  std::shared_ptr<Reservation> reservation_;
  std::shared_ptr<Footprint> footprint_;  // of the last claim
  graph::WriteSet later_writes_;          // of the commits since the base, up to the next version; for extend_claim()
  storage::VersionNo later_writes_end_ = 0;
  size_t copied_size_ = 0;  // of the read and write sets, when footprint_ was made
  uint64_t claims_ = 0;
  uint64_t max_change_bytes_ = 0;  // 0: it cannot become huge
  bool withdrawn_ = false;
  std::shared_ptr<storage::Store> store_;  // destroyed after everything that lives in it
  std::shared_ptr<Leadership> leadership_;
  AppliedPoint base_;
  Position position_;
  std::shared_ptr<graph::ReadSet> read_set_;
  std::unique_ptr<graph::GraphTransaction> transaction_;
};

// Called on the lane when a job cannot go on. Ok: the write has taken another route. Otherwise the job fails.
using Reroute = std::function<Status(Error why)>;

// Runs a client's write on the head. It is handed on when it exceeds its budget or writes more than max_bytes.
class RunJob final : public LaneJob {
 public:
  RunJob(std::shared_ptr<ClientWrite> write, size_t max_bytes, std::function<void()> hand_on, JobCallback done)
      : write_(std::move(write)), max_bytes_(max_bytes), hand_on_(std::move(hand_on)), done_(std::move(done)) {
    database = write_->database();
    origin = Origin::kClient;
    yields = true;
  }
  Result<Next> run(graph::GraphTransaction& transaction, const Chain::Batch& batch,
                   const RecentWrites& recent_writes) override;
  bool is_short() const override { return write_->is_short(); }
  Requester requester() const override { return write_->requester(); }
  void finish(const Result<raft::LogIndex>& result) override { done_(result, counters); }

  CommitHook* hook = nullptr;  // null: no triggers run

 private:
  const std::shared_ptr<ClientWrite> write_;
  const size_t max_bytes_;
  const std::function<void()> hand_on_;
  const JobCallback done_;
};

// Commits a fork whose claim is over. If nobody has written since it began, it is sealed as it stands; otherwise it is
// validated and replayed. It is rerouted on a conflict.
class CommitJob final : public LaneJob {
 public:
  CommitJob(std::unique_ptr<ForkTransaction> transaction, std::string change_set, RouteCounters& routes,
            Reroute reroute, JobCallback done);
  Result<Next> run(graph::GraphTransaction& transaction, const Chain::Batch& batch,
                   const RecentWrites& recent_writes) override;
  std::optional<Ready> ready(const Chain::Batch& batch, const RecentWrites& recent_writes, bool others_wait,
                             Header header) override;
  bool is_short() const override { return short_; }
  void finish(const Result<raft::LogIndex>& result) override { done_(result, written_); }

 private:
  const std::unique_ptr<ForkTransaction> transaction_;
  const std::string change_set_;
  const graph::WriteCounters written_;
  const bool short_;
  RouteCounters& routes_;
  const Reroute reroute_;
  const JobCallback done_;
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
