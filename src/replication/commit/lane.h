#pragma once

// The lane runs everything that changes the graph, one job after another, on the newest head. Many jobs make one batch:
// one fork, one version, one Raft entry. A caller gets its job's result only when the version that the job worked on is
// committed.

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/functional/function_ref.h>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/role_handle.h"
#include "graph/write/transaction.h"
#include "replication/commit/chain.h"
#include "replication/commit/commit_admission.h"
#include "replication/commit/commit_headers.h"
#include "replication/commit/consensus.h"
#include "replication/commit/contention/reservation.h"
#include "replication/commit/fork_writer.h"
#include "replication/commit/lane_queue.h"
#include "replication/commit/pressure/back_pressure.h"
#include "replication/commit/pressure/warm_writes.h"
#include "replication/commit/recent_writes.h"
#include "replication/commit/requests.h"
#include "replication/health/oldest_wait.h"
#include "replication/members/status_board.h"

namespace graft::replication {

// A unit of work for the lane: a client's write, a commit, a change of the cluster's own records, a piece of an index.
class LaneJob {
 public:
  virtual ~LaneJob() = default;
  // kFinish: `finish` follows. kHandedOn: the job continues elsewhere; the lane undoes its effects and forgets it.
  enum class Next { kFinish, kHandedOn };
  virtual Result<Next> run(graph::GraphTransaction& transaction, const Chain::Batch& batch,
                           const RecentWrites& recent_writes) = 0;
  // Work that was done on a fork of the current head: the lane seals that fork, alone in its batch, and does not call
  // `run`.
  struct Ready {
    std::unique_ptr<storage::Fork> fork;
    std::string change_set;  // leads from the head to the fork
    std::vector<graph::WriteSet> write_sets;
    graph::WriteCounters counters;
    graph::ReplayCost cost{0};  // needed unless the job is bulk work
  };
  using Header = absl::FunctionRef<const graph::CommitHeader*()>;  // for the job's commit; may return null
  virtual std::optional<Ready> ready(const Chain::Batch&, const RecentWrites&, bool /*others_wait*/, Header) {
    return std::nullopt;
  }
  // Whether it is sure to take so little time that the thread that submits it may run it.
  virtual bool is_short() const { return false; }
  // Whether the job needs its own batch, as every configuration change does.
  virtual bool stands_alone() const { return configuration_change().has_value(); }
  virtual std::optional<ConfigurationChange> configuration_change() const { return std::nullopt; }
  virtual Requester requester() const { return {}; }
  // The lane describes the job's own changes. A step of a larger commit corrects that.
  virtual CommitAdmission::Write for_admission(const CommitAdmission::Write& own) const { return own; }
  virtual void on_back_pressure() {}  // the job is delayed; called under the lane's lock
  // Called once, on any role, with the log index of the job's entry or of the version it read.
  virtual void finish(const Result<raft::LogIndex>& result) = 0;

  graph::WriteCounters counters;   // set by the lane
  Author author;                   // set by the end of `run`
  graph::DatabaseNo database = 0;  // the one that `run` gets
  // DatabaseRecord::undrops when the client chose the database. The job fails if the database has since been dropped
  // and undropped, because the client's name may now stand for another database.
  std::optional<uint64_t> undrops;
  using Origin = CommitAdmission::Origin;
  Origin origin = Origin::kCluster;
  bool yields = false;  // if its changes meet a reservation, they are undone, and it runs again when that has ended
  // A step of bulk work. It finishes as soon as its entry is proposed and the send window has room, with an index that
  // may be older than the entry. The entry can still be lost, but only together with the leadership and all later
  // entries. So the work's last step has to check the leadership, and to wait for its own commit. `run` may set this.
  bool pipelined = false;
  bool bulk = false;  // the job waits under back-pressure, and may then be overtaken. The lane may set this
  // Reads the pages that the job will need, on a fork of the head that is discarded. The prefetch role calls this once,
  // before the job joins the queue, and only while the store is cold. May be null.
  std::function<void(graph::GraphTransaction&)> prefetch;
  FateCallback on_fate;                       // of a pipelined job's entry; may be null
  std::shared_ptr<Reservation> reservation;   // may be null; the lane releases it when the job has run
  std::optional<env::Duration> submitted_at;  // set by the lane, for a client's job
};

class Lane {
 public:
  static constexpr size_t kMaxQueued = 20'000;  // for each database

  Lane(Chain& chain, Consensus& consensus, const StatusBoard& board, const DiskRoom& room,
       std::shared_ptr<Reservations> reservations, env::RoleHandle role, env::RoleHandle prefetch_role,
       const env::Clock& clock, CommitAdmission::Limits limits);
  ~Lane();

  // Any role. first: jump the queue; for internal cluster jobs.
  void submit(std::shared_ptr<LaneJob> job, bool first = false);
  void kick();
  // Call once per tick. Jobs that back-pressure has delayed are then considered again.
  void set_back_pressure(BackPressure::Level level);
  bool has_recent_bulk_work() const;
  // Runs a short task between two batches, when the head holds the changes of all jobs that have run.
  void between_batches(std::function<void()> task) { role_.post(std::move(task)); }
  // Makes the next batch propose the head's state sums, for every member to compare.
  void request_sums();
  void abandon(const Error& error);
  size_t queued() const;
  OldestWait oldest_wait() const;  // any role
  // The time of commits: this member's wall clock, or the cluster's if the two are far apart. So one wrong clock
  // expires no history. Any role.
  env::Duration wall() const { return clock_.wall() + clock_error(); }
  const CommitAdmission& admission() const { return admission_; }
  const std::shared_ptr<Reservations>& reservations() const { return reservations_; }
  WarmWrites& warm_writes() { return warm_writes_; }

 private:
  struct Ran {  // a job of the current batch
    std::shared_ptr<LaneJob> job;
    std::optional<Error> error;
  };
  struct Made {  // the current batch so far
    std::vector<Ran> ran;
    std::vector<std::string> change_sets;
    std::vector<CommitOrigin> origins;  // one per change set
    size_t bytes = 0;
    std::optional<ConfigurationChange> change;
    bool spoilt = false;  // the fork holds changes that must not be proposed
  };
  // The changes that a job wants to commit, whether it has made them on the lane or on its own fork.
  struct Candidate {
    CommitAdmission::Write write;
    graph::ReplayCost cost;
    uint64_t page_bytes;                   // of the pages that the job has made
    graph::GraphTransaction* transaction;  // null if the job has brought its own fork
  };
  class TrimJob;
  const graph::CommitHeader* header_for(const Chain::Batch& batch, const LaneJob& job, const graph::GraphView& records);
  uint64_t advance_time();
  env::Duration clock_error() const;
  void prefetch_and_submit(std::shared_ptr<LaneJob> job, bool first);
  bool delay_if_bulk(const std::shared_ptr<LaneJob>& job, graph::ReplayCost cost);
  Status admit(const Chain::Batch& batch, const LaneJob& job, const Candidate& candidate);
  void record(const LaneJob& job, const Candidate& candidate, std::string change_set, Made* made);
  void run_again(std::vector<Ran> ran);
  void run_batch(bool dispatched);
  std::string encode(const Chain::Batch& batch, Envelope envelope);
  void propose_sums(const Chain::Batch& batch);
  std::shared_ptr<LaneJob> take(bool begins_batch);
  std::unique_ptr<storage::Fork> take_ready(const Chain::Batch& batch, const std::shared_ptr<LaneJob>& job, Made* made);
  void fill(const Chain::Batch& batch, ForkWriter& writer, std::shared_ptr<LaneJob> job, Made* made);
  void run_job(const Chain::Batch& batch, ForkWriter& writer, std::shared_ptr<LaneJob> job, Made* made);
  bool pass_reservations(const Chain::Batch& batch, const std::shared_ptr<LaneJob>& job,
                         graph::GraphTransaction& transaction);
  void seal(const Chain::Batch& batch, std::unique_ptr<storage::Fork> fork, Made made);
  void withhold(const Chain::Batch& batch, std::vector<Ran> ran);

  Chain& chain_;
  Consensus& consensus_;
  const StatusBoard& board_;
  const std::shared_ptr<Reservations> reservations_;
  env::RoleHandle role_, prefetch_role_;
  const env::Clock& clock_;
  WarmWrites warm_writes_;

  mutable Mutex mutex_;
  LaneQueue queue_ ABSL_GUARDED_BY(mutex_);
  BackPressure pressure_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::shared_ptr<LaneJob>> delayed_ ABSL_GUARDED_BY(mutex_);  // by pressure_, oldest first
  std::atomic<bool> scheduled_{false};
  std::atomic<bool> sums_wanted_{false};

  // lane role
  bool dispatched_ = false;                           // the batch may be running on a thread that has other work
  uint64_t last_time_us_ = 0;                         // of the newest batch or entry; never decreases
  env::Duration clock_error_{0}, clock_compared_{0};  // the second by the wall clock, so that a jump is noticed
  storage::VersionNo last_sums_ = 0;                  // version whose sums were proposed last
  std::weak_ptr<Leadership> leadership_;              // that admission_ belongs to
  CommitAdmission admission_;
  HistoryOptionsCache history_options_;
  graph::CommitHeader header_;  // of the current job
};

}  // namespace graft::replication
