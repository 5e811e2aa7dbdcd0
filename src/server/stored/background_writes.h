#pragma once

// The runs of stored statements that are one transaction. They take the routes of clients' writes. Each reads the
// statement's progress in its own transaction, so a run whose outcome is unknown can safely be made again.

#include "server/stored/background_task.h"

namespace graft::server {

// Both take the task's owners_setting(), which each attempt renews.

// Runs a job if it is due.
void run_job(BackgroundTask task, StatementSetting setting, BackgroundTask::Done done);

// Runs an `after` trigger for its next commits. `done` also gets the number of commits that the transaction covered.
void run_after_trigger(BackgroundTask task, StatementSetting setting, size_t max_commits,
                       std::function<void(const Status&, size_t commits)> done);

}  // namespace graft::server
