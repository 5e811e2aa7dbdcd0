// apoc.periodic.repeat and its relatives: these procedures only keep the definitions. The server runs them
// (server/stored).

#include <algorithm>

#include "apoc/stored/definitions.h"
#include "cypher/access/database_editor.h"
#include "cypher/functions/temporal_zone.h"
#include "cypher/procedures/schedule.h"
#include "cypher/procedures/warnings.h"
#include "cypher/query.h"
#include "cypher/runtime/nested_statement.h"
#include "graph/access/owner.h"

namespace graft::cypher::apoc {
namespace {

constexpr StoredStatement::Kind kJobKind = StoredStatement::Kind::kJob;
constexpr int64_t kMaxJobIntervalSeconds = int64_t{100} * 366 * 86'400;
constexpr size_t kMaxFinishedJobs = 100, kMaxFinishedJobBytes = 256 << 10;

Row job_row(const StoredStatement& job, bool done = false, bool cancelled = false) {
  const auto interval_if = [&](StoredStatement::Occasion occasion) {
    return count_value(job.occasion == occasion && !done ? job.interval_seconds : 0);
  };
  return {Value::string(graph::JobOptions::of(job).name), interval_if(StoredStatement::Occasion::kUntilZero),
          interval_if(StoredStatement::Occasion::kRepeatedly), Value::boolean(done), Value::boolean(cancelled)};
}

bool may_manage_job(const ProcedureCall& call, const StoredStatement& job) {
  return administers_database(call) || graph::Owner::of(job).is(*call.caller.rights);
}

[[noreturn]] void refuse_foreign_job(const StoredStatement& job) {
  throw_error(ErrorCode::kForbidden, "The " + job.title() + " belongs to another user.");
}

bool has_ended(const ProcedureCall& call, const StoredStatement& job) {
  return !job.job().is_waiting && graph::read_progress(call.query.view(), job).done;
}

// Calls visit(job, has_ended) for the jobs that the first argument names. `visit` must not change the catalog. Only a
// job that has not ended keeps other users from its name.
template <class Visit>
void for_each_namesake(const ProcedureCall& call, Visit visit) {
  const std::string_view name = call.arguments[0].as_string();
  const bool administers = administers_database(call);
  for (const StoredStatementPtr& job : call.query.view().catalog_data().stored_statements()) {
    if (job->kind != kJobKind || job->job().name != name) continue;
    const bool ended = has_ended(call, *job);
    if (!ended && !administers && !graph::Owner::of(*job).is(*call.caller.rights)) refuse_foreign_job(*job);
    if (job->state == StoredStatement::State::kCrashed) require_database_administrator(call);
    visit(job, ended);
  }
}

// Returns the jobs that the first argument names, in the order of their queue.
std::vector<StoredStatementPtr> managed_jobs(const ProcedureCall& call) {
  std::vector<StoredStatementPtr> jobs;
  for_each_namesake(call, [&](const StoredStatementPtr& job, bool) {
    if (!may_manage_job(call, *job)) refuse_foreign_job(*job);
    jobs.push_back(job);
  });
  std::ranges::sort(jobs, {}, [](const StoredStatementPtr& job) { return job->job().place; });
  return jobs;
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
  for (const StoredStatementPtr& job : call.query.view().catalog_data().stored_statements()) {
    if (job->kind != kJobKind || job->job().is_waiting) continue;
    const graph::StoredProgress progress = graph::read_progress(call.query.view(), *job);
    if (progress.done) newest_first.emplace(progress.due_ms, job);
  }
  size_t count = 0, bytes = 0;
  for (const auto& [time, job] : newest_first) {
    bytes += job->derived().encoded.size();
    if (++count >= kMaxFinishedJobs || bytes > kMaxFinishedJobBytes) writer_of(call).drop_stored_statement(job);
  }
}

// Checks the job's text, and returns whether a run commits in batches.
bool check_job_text(const ProcedureCall& call, const std::string& text, const ApocConfig& config) {
  const std::shared_ptr<const PreparedQuery> query = prepare_stored_text(call, text);
  if (query->effects().has(Effect::kCommitsBatches)) {
    if (query->effects().changes_records() || query->calls_server() || query->type() == QueryType::kSchema)
      throw_error(ErrorCode::kForbidden, "A job can change only nodes and relationships.");
    return true;
  }
  check_stored_text(call, text, QueryType::kWrite);
  if (query->commits_in_batches() && config.value("commitBatches").is_null()) {
    warn_client(
        call.query,
        "All batches of this job's run commit together, and other writers may have to wait for the whole run. The "
        "option {commitBatches: true} of apoc.periodic.submit, repeat and schedule commits each batch by itself.");
  }
  return config.flag("commitBatches", false) && query->commits_in_batches();
}

// A new job replaces its namesakes, but waits behind those that were submitted and have not run yet.
void take_place_in_queue(const ProcedureCall& call, StoredStatement* job, graph::JobOptions* options) {
  std::vector<StoredStatementPtr> replaced;
  for_each_namesake(call, [&](const StoredStatementPtr& earlier, bool ended) {
    if (!ended && earlier->occasion == StoredStatement::Occasion::kOnce &&
        earlier->state == StoredStatement::State::kActive)
      options->place = std::max(options->place, earlier->job().place + 1);
    else replaced.push_back(earlier);
  });
  for (const StoredStatementPtr& earlier : replaced) writer_of(call).drop_stored_statement(earlier);
  for (;; ++options->place) {
    if (options->place != 0) job->name = options->name + " #" + std::to_string(options->place);
    if (graph::find_stored_statement(call.query.view().catalog_data(), kJobKind, job->name) == nullptr) return;
  }
}

// The cluster's time, by which jobs become due.
uint64_t job_time_ms(const ProcedureCall& call) { return dropping_now(call.query).time_ms; }

// An application may declare its jobs at every start, which must neither skip a time nor repeat one.
graph::StoredProgress first_progress(const ProcedureCall& call, const StoredStatement& job,
                                     const graph::Schedule& schedule) {
  if (job.occasion != StoredStatement::Occasion::kOnSchedule) return {};
  const uint64_t due_ms = unwrap(next_scheduled_ms(schedule, job_time_ms(call)));
  const StoredStatementPtr earlier = named_definition(call, kJobKind);
  if (earlier == nullptr || earlier->job().schedule != schedule) return {.due_ms = due_ms};
  const graph::StoredProgress progress = graph::read_progress(writer_of(call), *earlier);
  if (!graph::is_scheduled(call.query.view(), *earlier, progress)) return {.due_ms = due_ms};
  return {.due_ms = progress.due_ms, .in_batches = progress.in_batches, .last_run = progress.last_run};
}

// Whether the database has this very job, whose run a new revision would interrupt.
bool is_scheduled_already(const ProcedureCall& call, const StoredStatement& job) {
  const StoredStatementPtr earlier = named_definition(call, kJobKind);
  return job.occasion == StoredStatement::Occasion::kOnSchedule && earlier != nullptr && does_the_same(*earlier, job) &&
         earlier->owner_identity == job.owner_identity && graph::identical(earlier->selector, job.selector) &&
         graph::is_scheduled(call.query.view(), *earlier, graph::read_progress(writer_of(call), *earlier));
}

Rows add_job(const ProcedureCall& call, StoredStatement::Occasion occasion, int64_t seconds, const Value& config,
             const graph::Schedule& schedule = {}) {
  require_some_write_privilege(call);
  const int64_t least = occasion == StoredStatement::Occasion::kRepeatedly ? 1 : 0;
  if (seconds < least || seconds > kMaxJobIntervalSeconds) {
    throw_error(ErrorCode::kArgument, "The time between two runs is given in seconds, and must be between " +
                                          std::to_string(least) + " and a hundred years.");
  }
  StoredStatement job = new_definition(call, kJobKind, call.arguments[0].as_string(), call.arguments[1].as_string());
  job.occasion = occasion;
  job.interval_seconds = static_cast<uint64_t>(seconds);
  job.parameters = ApocConfig(config).map("params");
  graph::JobOptions options{.name = job.name, .commits_batches = check_job_text(call, job.text, ApocConfig(config))};
  options.is_waiting = true;
  options.schedule = schedule;
  job.selector = options.encode();
  if (is_scheduled_already(call, job)) return make_rows({job_row(job)});
  const graph::StoredProgress progress = first_progress(call, job, schedule);
  take_place_in_queue(call, &job, &options);
  job.selector = options.encode();
  drop_oldest_finished_jobs(call);
  activate(call, &job, progress);
  return make_rows({job_row(job)});
}

Rows repeat_job(const ProcedureCall& call) {
  return add_job(call, StoredStatement::Occasion::kRepeatedly, call.arguments[2].as_integer(), call.arguments[3]);
}

Rows schedule_job(const ProcedureCall& call) {
  const Value& config = call.arguments[3];
  return add_job(call, StoredStatement::Occasion::kOnSchedule, 0, config,
                 {std::string(call.arguments[2].as_string()), ApocConfig(config).text("timezone", "UTC")});
}

Rows submit_job(const ProcedureCall& call) {
  return add_job(call, StoredStatement::Occasion::kOnce, 0, call.arguments[2]);
}

Rows count_down_job(const ProcedureCall& call) {
  return add_job(call, StoredStatement::Occasion::kUntilZero, call.arguments[2].as_integer(), Value::map({}));
}

// Applies a change to each job of the name. As in APOC, a name has one row, which is that of the newest job.
ProcedureFunction for_named_jobs(Row (*change)(const ProcedureCall&, const StoredStatementPtr&)) {
  return [change](const ProcedureCall& call) {
    std::vector<Row> rows;
    for (const StoredStatementPtr& job : managed_jobs(call)) {
      call.query.check();
      rows.assign(1, change(call, job));
    }
    return make_rows(std::move(rows));
  };
}

Row cancel_job(const ProcedureCall& call, const StoredStatementPtr& job) {
  const bool was_done = graph::read_progress(writer_of(call), *job).done;
  writer_of(call).drop_stored_statement(job);
  return job_row(*job, true, !was_done);
}

Row resume_job(const ProcedureCall& call, const StoredStatementPtr& old) {
  StoredStatement job = *old;
  graph::StoredProgress progress = graph::read_progress(writer_of(call), job);
  if (progress.error.empty() && (progress.done || graph::is_scheduled(call.query.view(), job, progress)))
    return job_row(job, progress.done);  // a new revision would interrupt the current run
  if (job.text.empty())
    throw_error(ErrorCode::kArgument,
                "An erasure has removed the statement of the " + job.title() + ": submit the job again.");
  if (!progress.error.empty()) progress = {.last_run = progress.last_run};  // the failed run is repeated at once
  else if (progress.due_ms == 0)                                            // an imported job has no time yet
    progress.due_ms = first_progress(call, job, old->job().schedule).due_ms;
  activate(call, &job, progress);
  return job_row(job);
}

Row change_job_owner(const ProcedureCall& call, const StoredStatementPtr& job) {
  change_owner(call, *job);
  return job_row(*job, graph::read_progress(call.query.view(), *job).done);
}

// The columns `schedule`, `timezone`, `lastRun`, `lastOutcome` and `nextRun`.
Row job_times(const ProcedureCall& call, const StoredStatement& job, const graph::StoredProgress& progress) {
  const graph::Schedule& schedule = job.job().schedule;
  const bool has_schedule = job.occasion == StoredStatement::Occasion::kOnSchedule;
  const auto time_if = [&](bool is_known, uint64_t ms) {
    if (!is_known) return Value();
    return Value::date_time(at_instant(has_schedule ? parse_zone(schedule.zone) : Zone(),
                                       static_cast<int64_t>(ms / 1000), static_cast<int32_t>(ms % 1000) * 1'000'000));
  };
  const auto text_if = [](bool is_known, std::string_view text) { return is_known ? Value::string(text) : Value(); };
  const bool has_run = progress.last_run.ended_ms != 0;
  return {text_if(has_schedule, schedule.expression), text_if(has_schedule, schedule.zone),
          time_if(has_run, progress.last_run.ended_ms),
          text_if(has_run, progress.last_run.failed ? "failed" : "succeeded"),
          time_if(graph::is_scheduled(call.query.view(), job, progress),
                  progress.due_ms != 0 ? progress.due_ms : job_time_ms(call))};
}

Rows list_jobs(const ProcedureCall& call) {
  std::vector<Row> rows;
  for (const StoredStatementPtr& job : definitions_of(call, kJobKind)) {
    if (!may_manage_job(call, *job)) continue;
    const graph::StoredProgress progress = graph::read_progress(call.query.view(), *job);
    rows.push_back(with_status(call, *job, job_row(*job, progress.done)));
    rows.back().push_back(Value::string(job->text));
    rows.back().append_range(job_times(call, *job, progress));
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
       {"periodic.schedule(name :: STRING, statement :: STRING, cron :: STRING, config = {} :: MAP)" + columns + ")",
        schedule_job, "Runs the statement in the background, at the times of a cron expression.", kWrites},
       {"periodic.submit(name :: STRING, statement :: STRING, params = {} :: MAP)" + columns + ")", submit_job,
        "Runs the statement once, in the background.", kWrites},
       {"periodic.countdown(name :: STRING, statement :: STRING, delay :: INTEGER)" + columns + ")", count_down_job,
        "Runs the statement in the background, with a pause of `delay` seconds, until it returns 0.", kWrites},
       {"periodic.cancel(name :: STRING)" + columns + ")", for_named_jobs(cancel_job),
        "Removes a job, and ends its current run.", kWrites},
       {"periodic.resume(name :: STRING)" + columns + ")", for_named_jobs(resume_job),
        "Schedules a job again that is paused or has failed.", kWrites},
       {"periodic.setOwner(name :: STRING, user :: STRING)" + columns + ")", for_named_jobs(change_job_owner),
        "Lets a job run with the rights of another user.", kAdministers},
       {"periodic.list()" + columns + ", " + kStatusColumns +
            ", statement :: STRING, schedule :: STRING, timezone :: STRING, lastRun :: ZONED DATETIME, "
            "lastOutcome :: STRING, nextRun :: ZONED DATETIME)",
        list_jobs, "Lists the user's jobs in this database. Administrators see the jobs of all users."}});
}

}  // namespace graft::cypher::apoc
