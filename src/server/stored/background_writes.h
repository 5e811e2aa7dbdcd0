#pragma once

// The writes that the leader makes for stored statements. They take the routes of clients' writes. Each reads the
// statement's progress in its own transaction, so a write whose outcome is unknown can safely be made again.

#include "server/stored/owner_runner.h"

namespace graft::server {

struct BackgroundTask {
  std::shared_ptr<OwnerRunner> runner;
  graph::DatabaseNo database = 0;
  graph::StoredStatementPtr stored;  // the write does nothing if the database has another definition by now
  std::shared_ptr<Canceller> canceller;
};

// Runs a job if it is due, or an `after` trigger for its next commits.
std::shared_ptr<replication::ClientWrite> make_background_run(BackgroundTask task);

// Whether the error says nothing about the statement's text, so that the same run has to be tried again.
bool postpones_run(const Error& error);

// Records the outcome of a run that could not record it in its own transaction.
std::shared_ptr<replication::ClientWrite> make_outcome_record(BackgroundTask task, Status outcome);

}  // namespace graft::server
