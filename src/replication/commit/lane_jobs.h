#pragma once

// The lane's jobs.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "replication/commit/fork_transaction.h"
#include "replication/commit/lane.h"
#include "replication/commit/requests.h"
#include "replication/commit/write_route.h"

namespace graft::replication {

// The log index and counters of a finished job.
using JobCallback = std::function<void(const Result<raft::LogIndex>&, const graph::WriteCounters&)>;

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
