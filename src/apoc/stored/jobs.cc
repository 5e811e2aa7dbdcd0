// apoc.periodic.repeat and its relatives: these procedures only keep the definitions. The server runs them
// (server/stored).

#include <algorithm>

#include "apoc/stored/definitions.h"
#include "graph/access/access_rights.h"

namespace graft::cypher::apoc {
namespace {

constexpr StoredStatement::Kind kJobKind = StoredStatement::Kind::kJob;
constexpr int64_t kMaxJobIntervalSeconds = int64_t{100} * 366 * 86'400;
constexpr size_t kMaxFinishedJobs = 100, kMaxFinishedJobBytes = 256 << 10;

Row job_row(const StoredStatement& job, bool done = false, bool cancelled = false) {
  const auto interval_if = [&](StoredStatement::Occasion occasion) {
    return count_value(job.occasion == occasion && !done ? job.interval_seconds : 0);
  };
  return {Value::string(job.name), interval_if(StoredStatement::Occasion::kUntilZero),
          interval_if(StoredStatement::Occasion::kRepeatedly), Value::boolean(done), Value::boolean(cancelled)};
}

bool may_manage_job(const ProcedureCall& call, const StoredStatement& job) {
  return administers_database(call) ||
         (!call.caller.rights->is_external() && call.caller.rights->identity() == job.owner_identity);
}

// Returns the job that the first argument names, or null.
StoredStatementPtr managed_job(const ProcedureCall& call) {
  StoredStatementPtr job = named_definition(call, kJobKind);
  if (job == nullptr) return job;
  if (!may_manage_job(call, *job))
    throw_error(ErrorCode::kForbidden, "The " + job->title() + " belongs to another user.");
  if (job->state == StoredStatement::State::kCrashed) require_database_administrator(call);
  return job;
}

void require_some_write_privilege(const ProcedureCall& call) {
  using enum graph::PrivilegeAction;
  if (administers_database(call)) return;
  for (const graph::PrivilegeAction action : {kCreateElement, kDeleteElement, kSetProperty, kSetLabel, kRemoveLabel}) {
    if (call.caller.rights->is_granted_for_some(action)) return;
  }
  throw_error(ErrorCode::kForbidden, "Scheduling a job needs a privilege to write in the database, which " +
                                         call.caller.rights->description() + " lacks.");
}

// An application may submit jobs under ever new names, and APOC does not ask it to remove them.
void drop_oldest_finished_jobs(const ProcedureCall& call) {
  std::multimap<uint64_t, StoredStatementPtr, std::greater<>> newest_first;
  for (const StoredStatementPtr& job : definitions_of(call, kJobKind)) {
    const graph::StoredProgress progress = graph::read_progress(call.query.view(), *job);
    if (progress.done) newest_first.emplace(progress.due_ms, job);
  }
  std::string encoded;
  ByteWriter out(&encoded);
  size_t count = 0;
  for (const auto& [time, job] : newest_first) {
    graph::encode_stored_statement(*job, &out);
    if (++count >= kMaxFinishedJobs || encoded.size() > kMaxFinishedJobBytes)
      writer_of(call).drop_stored_statement(job);
  }
}

Rows schedule_job(const ProcedureCall& call, StoredStatement::Occasion occasion, int64_t seconds, const Value& config) {
  require_some_write_privilege(call);
  managed_job(call);
  const int64_t least = occasion == StoredStatement::Occasion::kRepeatedly ? 1 : 0;
  if (seconds < least || seconds > kMaxJobIntervalSeconds) {
    throw_error(ErrorCode::kArgument, "The time between two runs is given in seconds, and must be between " +
                                          std::to_string(least) + " and a hundred years.");
  }
  StoredStatement job = new_definition(call, kJobKind, call.arguments[0].as_string(), call.arguments[1].as_string());
  job.occasion = occasion;
  job.interval_seconds = static_cast<uint64_t>(seconds);
  job.parameters = ApocConfig(config).map("params");
  check_stored_text(call, job.text, QueryType::kWrite);
  drop_oldest_finished_jobs(call);
  activate(call, &job, {});
  return make_rows({job_row(job)});
}

Rows repeat_job(const ProcedureCall& call) {
  return schedule_job(call, StoredStatement::Occasion::kRepeatedly, call.arguments[2].as_integer(), call.arguments[3]);
}

Rows submit_job(const ProcedureCall& call) {
  return schedule_job(call, StoredStatement::Occasion::kOnce, 0, call.arguments[2]);
}

Rows count_down_job(const ProcedureCall& call) {
  return schedule_job(call, StoredStatement::Occasion::kUntilZero, call.arguments[2].as_integer(), Value::map({}));
}

Rows cancel_job(const ProcedureCall& call) {
  const StoredStatementPtr job = managed_job(call);
  if (job == nullptr) return make_rows({});
  const bool was_done = graph::read_progress(writer_of(call), *job).done;
  writer_of(call).drop_stored_statement(job);
  return make_rows({job_row(*job, true, !was_done)});
}

Rows resume_job(const ProcedureCall& call) {
  const StoredStatementPtr old = managed_job(call);
  if (old == nullptr) return make_rows({});
  StoredStatement job = *old;
  graph::StoredProgress progress = graph::read_progress(writer_of(call), job);
  if (!progress.error.empty()) progress = {};  // the failed run is repeated at once
  activate(call, &job, progress);
  return make_rows({job_row(job, progress.done)});
}

Rows list_jobs(const ProcedureCall& call) {
  std::vector<Row> rows;
  for (const StoredStatementPtr& job : definitions_of(call, kJobKind)) {
    if (!may_manage_job(call, *job)) continue;
    rows.push_back(with_status(call, *job, job_row(*job, graph::read_progress(call.query.view(), *job).done)));
    rows.back().push_back(Value::string(job->text));
  }
  return make_rows(std::move(rows));
}

}  // namespace

void add_job_procedures(ProcedureRegistry& registry) {
  const std::string columns =
      " :: (name :: STRING, delay :: INTEGER, rate :: INTEGER, done :: BOOLEAN, cancelled :: BOOLEAN";
  add_procedures(
      registry,
      {{"periodic.repeat(name :: STRING, statement :: STRING, rate :: INTEGER, config = {} :: MAP)" + columns + ")",
        repeat_job, "Runs the statement in the background, again and again, with a pause of `rate` seconds.", kWrites},
       {"periodic.submit(name :: STRING, statement :: STRING, params = {} :: MAP)" + columns + ")", submit_job,
        "Runs the statement once, in the background.", kWrites},
       {"periodic.countdown(name :: STRING, statement :: STRING, delay :: INTEGER)" + columns + ")", count_down_job,
        "Runs the statement in the background, with a pause of `delay` seconds, until it returns 0.", kWrites},
       {"periodic.cancel(name :: STRING)" + columns + ")", cancel_job, "Removes a job, and ends its current run.",
        kWrites},
       {"periodic.resume(name :: STRING)" + columns + ")", resume_job,
        "Schedules a job again that is paused or has failed.", kWrites},
       {"periodic.list()" + columns + ", " + kStatusColumns + ", statement :: STRING)", list_jobs,
        "Lists the user's jobs in this database. Administrators see the jobs of all users."}});
}

}  // namespace graft::cypher::apoc
