#pragma once

#include <array>
#include <deque>
#include <map>
#include <set>

#include <absl/functional/function_ref.h>
#include <prometheus/gauge.h>
#include <prometheus/registry.h>

#include "replication/maintenance/agenda.h"
#include "server/stored/background_task.h"
#include "server/stored/before_triggers.h"

namespace graft::server {

// The maintenance job that starts the runs of jobs and `after` triggers, and reports failing statements of all kinds.
// Everything that has to survive a failover is in the databases, so a new leader begins with no state here.
// A statement is checked only when its time has come, or when its database or the system records have changed.
class BackgroundStatements final : public replication::MaintenanceJob,
                                   public std::enable_shared_from_this<BackgroundStatements> {
 public:
  BackgroundStatements(std::shared_ptr<OwnerSessions> sessions, std::shared_ptr<BeforeTriggers> before_triggers,
                       env::TaskRunner& background, prometheus::Registry& metrics,
                       std::shared_ptr<replication::Problems> problems);
  ~BackgroundStatements() override { release_roots(); }

  env::Duration poll(const replication::MaintenanceRound& round) override;
  void on_leadership_lost() override;

 private:
  static constexpr size_t kMaxCommitsOfRun = 10'000;

  // One revision of a trigger or job. Times are monotonic.
  struct Tracked {
    graph::DatabaseNo database = 0;
    graph::StoredStatementPtr stored;
    std::shared_ptr<Canceller> running;  // null unless a write is under way
    replication::WorkTicket ticket;      // held during a run
    env::Duration next_check{0}, retry_at{0}, last_start{0};
    size_t max_commits = kMaxCommitsOfRun;  // of an `after` trigger's next run
    uint32_t failed_attempts = 0;
    // As of the last check. A paused or failing job holds up no later job of its name.
    bool failing = false, is_due = false, holds_up_queue = false;
    bool was_closed = false;                   // see BackgroundTask
    std::optional<Status> unrecorded_outcome;  // of a `before` trigger
  };
  struct Database {
    Sum128 catalog;
    std::vector<std::shared_ptr<Tracked>> statements;  // in the catalog's order
    bool may_start_run = false;                        // a run has become due, or has ended
    std::array<bool, 2> awaits_place = {};             // for each of queues_
  };

  // The jobs of all databases share a few places, so that many jobs at one time leave room for clients.
  struct JobQueue {
    env::Duration longest_hold;  // a run then gives up its place, so that long runs shut out no other job
    std::vector<std::shared_ptr<Tracked>> holders = {};
    std::deque<graph::DatabaseNo> waiting = {};  // these databases may have due jobs, and take turns
  };
  using Choice = absl::FunctionRef<bool(const graph::StoredStatement&)>;

  void release_roots();
  void report_failing();
  void follow(const graph::GraphView& view);
  void follow_catalog(const graph::GraphView& view, bool exists, Database* database) const;
  void follow_records_and_clock(const replication::MaintenanceRound& round);
  void check_soon(Tracked& tracked, env::Duration time);
  void visit(graph::DatabaseNo number, Database& database, const replication::MaintenanceRound& round);
  bool check(const std::shared_ptr<Tracked>& tracked, const replication::MaintenanceRound& round);
  static std::vector<const std::shared_ptr<Tracked>*> runnable(const Database& database,
                                                               graph::StoredStatement::Kind kind);
  std::shared_ptr<Tracked> start_next_run(const Database& database, graph::StoredStatement::Kind kind, Choice is_wanted,
                                          const replication::MaintenanceRound& round);
  void start_jobs(const replication::MaintenanceRound& round);
  void start_jobs_between_polls();
  void start_run(const std::shared_ptr<Tracked>& tracked, const graph::GraphView& view);
  BackgroundTask begin_task(Tracked& tracked) const;
  // Returns the callback of a task. `commits` is the number that the run of an `after` trigger covered.
  std::function<void(const Status&, size_t commits)> on_end(const std::shared_ptr<Tracked>& tracked, bool is_run);
  void end_run(const std::shared_ptr<Tracked>& tracked, const Status& outcome);
  env::Duration now() const { return sessions_->services().clock.monotonic(); }

  const std::shared_ptr<OwnerSessions> sessions_;
  const std::shared_ptr<BeforeTriggers> before_triggers_;
  env::TaskRunner& background_;
  const std::shared_ptr<replication::Problems> problems_;
  prometheus::Gauge& failing_;
  storage::RootMap seen_roots_;
  std::map<graph::DatabaseNo, Database> databases_;  // those that have triggers or jobs
  std::set<graph::DatabaseNo> with_after_triggers_;
  std::map<graph::DatabaseNo, size_t> failing_statements_;  // without the databases that have none
  replication::Agenda agenda_;                              // has the earliest Tracked::next_check of each database
  // For the jobs without and with a schedule. A job for the night can wait longer than one that a user has just
  // submitted.
  std::array<JobQueue, 2> queues_ = {JobQueue{std::chrono::milliseconds(100)}, JobQueue{std::chrono::seconds(5)}};
  // As of the last check of all statements.
  Sum128 records_;
  env::Duration clock_offset_{0};  // from the monotonic time to the cluster's
  env::Duration checked_all_at_{0};
};

}  // namespace graft::server
