#include "server/stored/background_statements.h"

#include <absl/container/flat_hash_map.h>
#include <fmt/format.h>

#include "env/printable.h"
#include "env/role_handle.h"
#include "env/trace_limited.h"
#include "graph/history/change_stream.h"
#include "graph/write/stored_progress.h"
#include "server/statement/orphan_watch.h"
#include "server/stored/background_writes.h"
#include "server/stored/batched_job.h"

namespace graft::server {
namespace {

constexpr env::Duration kStoredPollInterval = std::chrono::milliseconds(250);
constexpr env::Duration kStoredCheckInterval = std::chrono::seconds(1);  // of a statement that runs or fails
constexpr env::Duration kNoStoredCheck = env::Duration::max();
constexpr env::Duration kFirstStoredRetry = std::chrono::milliseconds(100);
constexpr uint32_t kMaxStoredRetryDoublings = 8;  // about 25 s
constexpr uint32_t kUnreportedAttempts = 3;       // conflicts and handovers are no failures
constexpr size_t kMaxRunningJobs = 4;             // in one database

// Whether the trigger's cursor is in the older half of the history, which has begun to drop commits or will soon.
bool is_far_behind(const graph::GraphView& view, const graph::DatabaseRecord& database, const std::string& cursor,
                   uint64_t now_us) {
  const Result<graph::StreamCursor> at = graph::parse_cursor(cursor, view, now_us);
  graph::HistoryCursor history(view.reader());
  if (!at.ok() || !history.seek(at->tx + 1)) return false;
  const graph::HistoryOptions limits = graph::history_options(database.options);
  const graph::HistoryState& state = history.state();
  const uint64_t waited_seconds = (now_us - std::min(now_us, history.fragment().time_us)) / 1'000'000;
  return waited_seconds > limits.keep_seconds / 2 || (waited_seconds > 10 && state.bytes > limits.keep_bytes / 2 &&
                                                      state.last_tx - at->tx > at->tx - state.base_tx);
}

}  // namespace

BackgroundStatements::BackgroundStatements(std::shared_ptr<OwnerSessions> sessions,
                                           std::shared_ptr<BeforeTriggers> before_triggers, env::TaskRunner& background,
                                           prometheus::Registry& metrics,
                                           std::shared_ptr<replication::Problems> problems)
    : sessions_(std::move(sessions)),
      before_triggers_(std::move(before_triggers)),
      background_(background),
      problems_(std::move(problems)),
      failing_(prometheus::BuildGauge()
                   .Name("graft_stored_statements_failing")
                   .Help("On the leader: triggers and jobs whose last run failed, or that are far behind.")
                   .Register(metrics)
                   .Add({})) {}

void BackgroundStatements::report_failing() {
  size_t count = 0;
  for (const auto& [database, failing] : failing_statements_) count += failing;
  failing_.Set(static_cast<double>(count));
  if (count == 0) return problems_->clear(replication::ProblemKind::kStoredStatement);
  problems_->raise(replication::ProblemKind::kStoredStatement,
                   fmt::format("{} failing or far behind",
                               count == 1 ? "a trigger or job is" : fmt::format("{} triggers or jobs are", count)));
}

void BackgroundStatements::release_roots() {
  seen_roots_ = {};
  if (sessions_->is_ready() && sessions_->services().orphans != nullptr) sessions_->services().orphans->forget();
}

void BackgroundStatements::on_leadership_lost() {
  for (const auto& [number, database] : std::exchange(databases_, {})) {
    for (const auto& tracked : database.statements) {
      if (tracked->running != nullptr) tracked->running->cancel();
    }
  }
  release_roots();
  with_after_triggers_.clear();
  failing_statements_.clear();
  agenda_ = {};
  for (JobQueue& queue : queues_) queue = {queue.longest_hold};
  report_failing();
}

// Both lists have the same order, and nearly all their definitions are the same objects.
void BackgroundStatements::follow_catalog(const graph::GraphView& view, bool exists, Database* database) const {
  auto former = std::exchange(database->statements, {});
  database->statements.reserve(former.size() + 1);
  database->may_start_run = true;
  const auto key = [](const graph::StoredStatementPtr& stored) { return std::tie(stored->kind, stored->name); };
  auto known = former.begin();
  for (const graph::StoredStatementPtr& stored : view.catalog_data().stored_statements()) {
    if (!exists || stored->occasion == graph::StoredStatement::Occasion::kCall ||
        stored->state == graph::StoredStatement::State::kStopped)
      continue;
    while (known != former.end() && (*known)->stored != stored && key((*known)->stored) < key(stored)) ++known;
    if (known != former.end() && (*known)->stored->revision == stored->revision)
      database->statements.push_back(std::move(*known++));
    else
      database->statements.push_back(
          std::make_shared<Tracked>(Tracked{.database = view.database(), .last_start = now()}));
    database->statements.back()->stored = stored;
  }
  for (const auto& tracked : former) {
    if (tracked != nullptr && tracked->running != nullptr) tracked->running->cancel();
  }
}

// Called for a database that may have changed.
void BackgroundStatements::follow(const graph::GraphView& view) {
  const graph::CatalogData::StoredStatements& all = view.catalog_data().stored_statements();
  if (all.empty() && !databases_.contains(view.database())) return;
  Database& database = databases_[view.database()];
  const bool exists = graph::database_of(view).has_value();  // snapshots and dropped databases have catalogs too
  if (std::exchange(database.catalog, view.meta().sums.catalog) != view.meta().sums.catalog || !exists)
    follow_catalog(view, exists, &database);
  with_after_triggers_.erase(view.database());
  for (const auto& tracked : database.statements) {
    const bool follows_commits = tracked->stored->occasion == graph::StoredStatement::Occasion::kAfterCommit;
    if (follows_commits) with_after_triggers_.insert(view.database());
    check_soon(*tracked, follows_commits ? env::Duration(0) : now() + kStoredCheckInterval);
  }
  if (database.may_start_run) agenda_.add(view.database(), {});
  if (!database.statements.empty()) return;
  databases_.erase(view.database());
  failing_statements_.erase(view.database());
}

// A change of users, of a database's state or of the cluster's clocks can concern any statement.
void BackgroundStatements::follow_records_and_clock(const replication::MaintenanceRound& round) {
  const Sum128 records = graph::GraphView(round.version).system_sum();
  const env::Duration offset = round.now - now();
  if (now() < checked_all_at_ + kStoredCheckInterval ||
      (records == records_ && std::chrono::abs(offset - clock_offset_) < kStoredCheckInterval))
    return;
  records_ = records;
  clock_offset_ = offset;
  checked_all_at_ = now();
  for (const auto& [number, database] : databases_) {
    for (const auto& tracked : database.statements) check_soon(*tracked, {});
  }
}

void BackgroundStatements::check_soon(Tracked& tracked, env::Duration time) {
  tracked.next_check = std::min(tracked.next_check, time);
  agenda_.add(tracked.database, tracked.next_check);
}

env::Duration BackgroundStatements::poll(const replication::MaintenanceRound& round) {
  if (!sessions_->is_ready()) return kStoredPollInterval;
  if (const auto& orphans = sessions_->services().orphans) orphans->follow(round.version);
  follow(graph::GraphView(round.version.in(0)));
  for (const graph::DatabaseNo changed : round.version.changed_roots(&seen_roots_))
    follow(graph::GraphView(round.version.in(changed)));
  follow_records_and_clock(round);
  const BeforeTriggers::Outcomes outcomes = before_triggers_->take_outcomes(failing_.Value() > 0);
  for (const auto& [trigger, outcome] : outcomes) {
    const auto database = databases_.find(trigger.first);
    if (database == databases_.end()) continue;
    for (const auto& tracked : database->second.statements) {
      if (tracked->stored->revision != trigger.second) continue;
      tracked->unrecorded_outcome = outcome;
      check_soon(*tracked, {});
    }
  }
  const env::Duration begun = now();
  while (const std::optional<graph::DatabaseNo> number = agenda_.take_due(begun)) {
    if (const auto database = databases_.find(*number); database != databases_.end())
      visit(*number, database->second, round);
  }
  start_jobs(round);
  report_failing();
  const auto is_busy = [](const JobQueue& queue) { return !queue.holders.empty(); };
  if (!with_after_triggers_.empty() || std::ranges::any_of(queues_, is_busy)) return {};
  return std::min(kStoredPollInterval, agenda_.first_time() - begun);
}

// Checks the statements whose time has come, and starts the triggers that are due. Jobs first wait for a place.
void BackgroundStatements::visit(graph::DatabaseNo number, Database& database,
                                 const replication::MaintenanceRound& round) {
  for (const auto& tracked : database.statements) {
    if (now() < tracked->next_check) continue;
    tracked->is_due = check(tracked, round);
    database.may_start_run |= tracked->is_due;
  }
  if (std::exchange(database.may_start_run, false)) {
    const auto any = [](const graph::StoredStatement&) { return true; };
    while (start_next_run(database, graph::StoredStatement::Kind::kTrigger, any, round) != nullptr) {
    }
    for (size_t queue = 0; queue < queues_.size(); ++queue) {
      if (!std::exchange(database.awaits_place[queue], true)) queues_[queue].waiting.push_back(number);
    }
  }
  failing_statements_.erase(number);
  for (const auto& tracked : database.statements) {
    if (tracked->failing) ++failing_statements_[number];
    agenda_.add(number, tracked->next_check);
  }
}

// Returns whether a run is due. Sets the time of the next check, which always lies in the future.
bool BackgroundStatements::check(const std::shared_ptr<Tracked>& tracked, const replication::MaintenanceRound& round) {
  const graph::StoredStatement& stored = *tracked->stored;
  const graph::GraphView view(round.version.in(tracked->database));
  const std::optional<graph::DatabaseRecord> database = graph::database_of(view);
  const graph::StoredProgress progress = graph::read_progress(view, stored);
  const bool is_paused = stored.runs_in_background() && progress.incarnation != graph::database_incarnation(view);
  const std::optional<Status>& outcome = tracked->unrecorded_outcome;
  tracked->next_check = now() + kStoredCheckInterval;
  const bool is_closed = !database || !graph::check_writable(*database).ok();
  tracked->failing =
      !is_closed && !is_paused &&
      (!progress.error.empty() || tracked->failed_attempts > kUnreportedAttempts || (outcome && !outcome->ok()) ||
       is_far_behind(view, *database, progress.cursor, 1000 * round.now_ms()) ||
       (stored.guards_commits() && !database->copying &&
        !BackgroundTask{sessions_, tracked->database, tracked->stored}.owners_setting(view).ok()));
  const bool is_scheduled = graph::is_scheduled(view, stored, progress);
  tracked->holds_up_queue =
      is_scheduled && progress.error.empty() && stored.occasion == graph::StoredStatement::Occasion::kOnce;
  tracked->was_closed = progress.in_batches && (tracked->was_closed || is_closed);
  if (is_closed || is_paused || database->copying) {
    if (tracked->running != nullptr) tracked->running->cancel();
    tracked->next_check = kNoStoredCheck;
    return false;
  }
  if (tracked->running != nullptr || now() < tracked->retry_at) return false;

  if (outcome) {
    if (stored.state == graph::StoredStatement::State::kActive && (!outcome->ok() || !progress.error.empty()))
      end_run(tracked, *outcome);
    tracked->unrecorded_outcome.reset();
    return false;
  }
  if (is_scheduled && stored.kind == graph::StoredStatement::Kind::kJob) {
    constexpr uint64_t kLongestWaitMs = 86'400'000;  // a schedule's next time may lie beyond the range of a Duration
    const uint64_t left_ms = graph::time_until_due_ms(stored, progress, round.now_ms());
    if (left_ms > 0) tracked->next_check = now() + std::chrono::milliseconds(std::min(left_ms, kLongestWaitMs));
    return left_ms == 0;
  }
  const bool is_due =
      is_scheduled && (progress.cursor != graph::current_cursor(view).text() || progress.kept.commits != 0 ||
                       !progress.error.empty() || tracked->failed_attempts != 0);
  if (!is_due && !tracked->failing) tracked->next_check = kNoStoredCheck;
  return is_due;
}

// The statements that were due at their last check, and that wait behind no job of their name.
auto BackgroundStatements::runnable(const Database& database, graph::StoredStatement::Kind kind)
    -> std::vector<const std::shared_ptr<Tracked>*> {
  absl::flat_hash_map<std::string_view, int64_t> first_places;
  std::vector<const std::shared_ptr<Tracked>*> due;
  const auto waits = [&](const std::shared_ptr<Tracked>* tracked) {
    const graph::JobOptions& job = (*tracked)->stored->job();
    const auto first = first_places.find(job.name);
    return first != first_places.end() && first->second < job.place;
  };
  for (const auto& tracked : database.statements) {
    if (tracked->stored->kind != kind || waits(&tracked)) continue;
    if (tracked->holds_up_queue) first_places[tracked->stored->job().name] = tracked->stored->job().place;
    if (tracked->is_due) due.push_back(&tracked);
  }
  std::erase_if(due, waits);
  return due;
}

// Jobs and triggers have separate places, so that a long job stops no trigger. A run that gets no place stays due.
// Returns the statement whose run has started, or null.
auto BackgroundStatements::start_next_run(const Database& database, graph::StoredStatement::Kind kind, Choice is_wanted,
                                          const replication::MaintenanceRound& round) -> std::shared_ptr<Tracked> {
  auto due = runnable(database, kind);
  env::Duration others_last_start = env::Duration::max();  // the earliest among the due jobs of the other queue
  std::erase_if(due, [&](const std::shared_ptr<Tracked>* tracked) {
    if (is_wanted(*(*tracked)->stored)) return false;
    others_last_start = std::min(others_last_start, (*tracked)->last_start);
    return true;
  });
  if (due.empty()) return nullptr;
  const graph::GraphView view(round.version.in((*due.front())->database));
  const bool is_job = kind == graph::StoredStatement::Kind::kJob;
  const graph::TenantLimits limits = graph::database_of(view).value_or(graph::DatabaseRecord()).options.limits;
  const uint64_t places =
      std::clamp<uint64_t>(limits.transactions.value_or(UINT64_MAX) / 2, 1, is_job ? kMaxRunningJobs : UINT64_MAX);
  uint64_t running = 0;
  for (const auto& tracked : database.statements)
    running += tracked->running != nullptr && tracked->stored->kind == kind ? 1 : 0;
  while (running < places && !due.empty()) {
    const auto oldest = std::ranges::min_element(due, {}, [](const auto* tracked) { return (*tracked)->last_start; });
    const std::shared_ptr<Tracked>& tracked = **oldest;
    // The database's last place is for the job that has waited longest.
    if (running + 1 == places && others_last_start < tracked->last_start) return nullptr;
    due.erase(oldest);
    tracked->is_due = false;
    const bool is_still_due = check(tracked, round);
    agenda_.add(tracked->database, tracked->next_check);
    if (!is_still_due) continue;
    auto ticket = sessions_->services().replica.issue_ticket(
        {.kind = is_job ? replication::WorkKind::kBound : replication::WorkKind::kRepeatable,
         .database = tracked->database});
    if (!ticket) return nullptr;  // a planned handover has begun, and the next leader will start this run
    tracked->ticket = std::move(*ticket);
    start_run(tracked, view);
    return tracked;
  }
  return nullptr;
}

void BackgroundStatements::start_jobs(const replication::MaintenanceRound& round) {
  const size_t places = std::max(kMaxRunningJobs, sessions_->services().processors.size() / 2);
  for (size_t number = 0; number < queues_.size(); ++number) {
    JobQueue& queue = queues_[number];
    const auto is_in_queue = [&](const graph::StoredStatement& job) {
      return (job.occasion == graph::StoredStatement::Occasion::kOnSchedule) == (number == 1);
    };
    std::erase_if(queue.holders, [&](const std::shared_ptr<Tracked>& holder) {
      return holder->running == nullptr || now() - holder->last_start >= queue.longest_hold;
    });
    for (; !queue.waiting.empty() && queue.holders.size() < places; queue.waiting.pop_front()) {
      const auto found = databases_.find(queue.waiting.front());
      if (found == databases_.end()) continue;
      const auto started = start_next_run(found->second, graph::StoredStatement::Kind::kJob, is_in_queue, round);
      found->second.awaits_place[number] = started != nullptr;
      if (started == nullptr) continue;
      queue.holders.push_back(started);
      queue.waiting.push_back(found->first);
    }
  }
}

// A short job would otherwise leave its place empty for most of the time until the next poll.
void BackgroundStatements::start_jobs_between_polls() {
  const replication::Replica& replica = sessions_->services().replica;
  const replication::ReadVersion applied = replica.applied();
  const std::optional<env::Duration> time = replica.cluster_time();
  if (applied.version && applied.leading && time) start_jobs({.version = applied.version, .now = *time});
}

void BackgroundStatements::start_run(const std::shared_ptr<Tracked>& tracked, const graph::GraphView& view) {
  tracked->last_start = now();
  BackgroundTask task = begin_task(*tracked);
  auto ended = on_end(tracked, true);
  Result<StatementSetting> setting = task.owners_setting(view);
  if (!setting.ok()) return ended(setting.error(), 0);
  if (tracked->stored->kind == graph::StoredStatement::Kind::kTrigger)
    return run_after_trigger(std::move(task), std::move(setting).value(), tracked->max_commits, std::move(ended));
  const auto run = graph::JobOptions::of(*tracked->stored).commits_batches ? run_job_in_batches : run_job;
  run(std::move(task), std::move(setting).value(), [ended](const Status& outcome) { ended(outcome, 0); });
}

BackgroundTask BackgroundStatements::begin_task(Tracked& tracked) const {
  tracked.running = std::make_shared<Canceller>();
  return {sessions_, tracked.database, tracked.stored, tracked.running, tracked.was_closed};
}

std::function<void(const Status&, size_t)> BackgroundStatements::on_end(const std::shared_ptr<Tracked>& tracked,
                                                                        bool is_run) {
  return [=, this, role = env::RoleHandle(background_, weak_from_this())](const Status& outcome, size_t commits) {
    role.post([this, tracked, is_run, outcome, commits] {
      tracked->running = nullptr;
      tracked->ticket = {};
      check_soon(*tracked, {});
      if (const auto database = databases_.find(tracked->database); database != databases_.end())
        database->second.may_start_run = true;
      // The database may take writes again before the next check.
      tracked->was_closed |= !outcome.ok() && outcome.error().code == ErrorCode::kDatabaseReadOnly;
      if (!is_run) return;
      if (outcome.ok()) tracked->max_commits = std::min(2 * tracked->max_commits, kMaxCommitsOfRun);
      // A guard or a constraint refuses the whole transaction. Shorter runs find the commit that is the cause.
      if (!outcome.ok() && commits > 1 && !postpones_run(outcome.error())) tracked->max_commits = commits / 2;
      else end_run(tracked, outcome);
      if (tracked->stored->kind == graph::StoredStatement::Kind::kJob) start_jobs_between_polls();
    });
  };
}

void BackgroundStatements::end_run(const std::shared_ptr<Tracked>& tracked, const Status& outcome) {
  if (tracked->stored->runs_in_background()) {
    tracked->failed_attempts = outcome.ok() ? 0 : std::min(tracked->failed_attempts + 1, kMaxStoredRetryDoublings);
    if (outcome.ok() || outcome.error().code == ErrorCode::kCancelled) return;
    tracked->retry_at = now() + kFirstStoredRetry * (1U << tracked->failed_attempts);
    // After an unknown outcome, an error could be recorded for a run that has committed.
    if (outcome.error().code == ErrorCode::kUnknownOutcome) return;
    if (postpones_run(outcome.error()) && tracked->failed_attempts <= kUnreportedAttempts) return;
  } else {
    tracked->retry_at = now() + kStoredCheckInterval;
  }
  if (!outcome.ok()) {
    // The message may quote data, and an erasure does not reach the log.
    const replication::ReadVersion applied = sessions_->services().replica.applied();
    const auto database = applied.version
                              ? graph::database_by_number(graph::GraphView(applied.version), tracked->database)
                              : std::nullopt;
    env::trace_limited(env::TraceLevel::kWarning, "stored", "the {} in database '{}' has failed with {}",
                       env::printable(tracked->stored->title()), database ? database->name : "",
                       neo4j_status(outcome.error().code));
  }
  begin_task(*tracked).record_outcome(outcome,
                                      [ended = on_end(tracked, false)](const Status& recorded) { ended(recorded, 0); });
}

}  // namespace graft::server
