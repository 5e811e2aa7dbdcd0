#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "raft/log_file.h"
#include "replication/commit/lane_jobs.h"
#include "replication/commit/pressure/write_prefetch.h"

namespace graft::replication {

// Drives a commit that takes several log entries, of which only the last has a visible effect. Before each step the
// driver checks the leadership, validates the transaction's reads and asks whether the client has given up. The lane
// admits each step as it would the whole commit. After a failure the earlier steps are cleaned up.
// One role at a time: each step hands the object to the next.
class SteppedCommit : public std::enable_shared_from_this<SteppedCommit> {
 public:
  struct Dependencies {
    Lane& lane;
    const Chain& chain;
    const raft::LogFile& log;
    const StatusBoard& board;
    const WritePrefetch& prefetch;
    env::RoleHandle worker;
    RouteCounters& routes;
    size_t step_bytes;
  };
  SteppedCommit(Dependencies dependencies, std::unique_ptr<ForkTransaction> transaction, JobCallback done);
  virtual ~SteppedCommit();
  SteppedCommit(const SteppedCommit&) = delete;
  SteppedCommit& operator=(const SteppedCommit&) = delete;

  void start();  // any role

 protected:
  using Ready = std::optional<LaneJob::Ready>;
  // The driver keeps this object alive until the functions of a step have run.
  struct Step {
    graph::DatabaseNo root;
    bool pipelined = false;  // this field, `ready` and `run` are described in LaneJob
    std::function<Result<Ready>(const Chain::Batch&, LaneJob::Header)> ready;  // may be null
    std::function<Result<LaneJob::Next>(graph::GraphTransaction&)> run;        // skipped if `ready` returns a fork
    std::function<void()> then;                              // called after the step succeeds; null for the last step
    std::function<void(graph::GraphTransaction&)> prefetch;  // see LaneJob
  };
  virtual Status begin() = 0;   // on a worker; submits the first step
  virtual void clean_up() = 0;  // best effort: the next leader removes any leftovers
  // The disk space for later steps that the current step demands too, so that a commit that does not fit is refused
  // before it has filled the disks. Lane role.
  virtual uint64_t later_bytes() const { return 0; }
  void submit(Step step);
  void on_worker(std::function<void()> work);
  void finish(const Result<raft::LogIndex>& result);

  const Dependencies deps_;
  std::unique_ptr<ForkTransaction> transaction_;
  const graph::DatabaseNo database_;
  graph::ReadSet read_set_;
  LaneJob::Origin origin_ = LaneJob::Origin::kClient;

 private:
  class StepJob;
  Status validate(const Chain::Batch& batch, const RecentWrites& recent_writes);

  const graph::WriteCounters counters_;
  storage::VersionNo validated_;  // no conflict up to this version
  JobCallback done_;
};

}  // namespace graft::replication
