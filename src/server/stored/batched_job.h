#pragma once

#include "server/stored/background_task.h"

namespace graft::server {

// Runs a due job as a client's auto-commit statement, so that each batch commits by itself. Such a run cannot commit
// together with its progress. The run's beginning is therefore recorded first, and a leader that finds a beginning
// without an end reports a failure instead of repeating the batches. `setting` is the task's owners_setting().
void run_job_in_batches(BackgroundTask task, StatementSetting setting, BackgroundTask::Done done);

}  // namespace graft::server
