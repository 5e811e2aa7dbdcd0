#pragma once

#include "graph/write/stored_progress.h"
#include "server/stored/owner_sessions.h"

namespace graft::server {

// One piece of the leader's work for a trigger or job.
struct BackgroundTask {
  using Done = std::function<void(const Status&)>;  // called on any role

  std::shared_ptr<OwnerSessions> sessions;
  graph::DatabaseNo database = 0;
  graph::StoredStatementPtr stored;
  std::shared_ptr<Canceller> canceller;
  bool was_closed = false;  // the database stopped taking writes while the previous run was committing batches

  // False if the statement has been stopped, removed or replaced since. The task then has to do nothing.
  bool is_current(const graph::GraphView& view) const;
  // Whether the task is current, and its statement is neither finished nor paused by a restore.
  bool may_proceed(const graph::GraphView& view, const graph::StoredProgress& progress) const;
  // Fails with kQuarantined if a run of this very trigger or job has caused an entry of the quarantine.
  Status check_own_crash(const graph::GraphView& view) const;
  Result<uint64_t> cluster_time_ms() const;
  Result<StatementSetting> owners_setting(const graph::GraphView& view) const;
  std::shared_ptr<RunningTransaction> enter_registry(const StatementSetting& setting) const;  // for SHOW TRANSACTIONS

  // Ends a job's run in *progress. `result` is the run's first value.
  Status end_job_run(const Result<graph::Value>& result, graph::StoredProgress* progress) const;
  Status store(graph::GraphTransaction& transaction, const graph::StoredProgress& progress) const;

  // Changes the progress in a short commit of its own, if may_proceed(). `change` may be called several times.
  using Change = std::function<Status(graph::GraphTransaction&, graph::StoredProgress*)>;
  void update(Change change, Done done) const;
  // Records the outcome of a run that could not do so in its own transaction.
  void record_outcome(const Status& outcome, Done done) const;
};

// Whether the error says nothing about the statement's text, so that the same run has to be tried again.
bool postpones_run(const Error& error);

}  // namespace graft::server
