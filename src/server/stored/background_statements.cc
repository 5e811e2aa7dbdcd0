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
constexpr env::Duration kStoredCheckInterval = std::chrono::seconds(1);  // of a statement that has nothing to do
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

void BackgroundStatements::report_failing(size_t count) {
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
  report_failing(0);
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
  for (const auto& tracked : database.statements) {
    if (tracked->stored->occasion == graph::StoredStatement::Occasion::kAfterCommit) tracked->next_check = {};
  }
  if (database.statements.empty()) databases_.erase(view.database());
}

env::Duration BackgroundStatements::poll(const replication::MaintenanceRound& round) {
  if (!sessions_->is_ready()) return kStoredPollInterval;
  if (const auto& orphans = sessions_->services().orphans) orphans->follow(round.version);
  follow(graph::GraphView(round.version.in(0)));
  for (const graph::DatabaseNo changed : round.version.changed_roots(&seen_roots_))
    follow(graph::GraphView(round.version.in(changed)));
  const BeforeTriggers::Outcomes outcomes = before_triggers_->take_outcomes(failing_.Value() > 0);
  const env::Duration begun = now();
  env::Duration wait = kStoredPollInterval;
  size_t failing = 0;
  for (auto& [number, database] : databases_) {
    for (const auto& tracked : database.statements) {
      if (const auto found = outcomes.find({number, tracked->stored->revision}); found != outcomes.end()) {
        tracked->unrecorded_outcome = found->second;
        tracked->next_check = {};
      }
      if (begun >= tracked->next_check) {
        tracked->is_due = check(tracked, round);
        database.may_start_run |= tracked->is_due;
      }
      failing += tracked->failing ? 1 : 0;
      const bool follows_commits = tracked->stored->occasion == graph::StoredStatement::Occasion::kAfterCommit;
      wait = std::min(wait, follows_commits || tracked->running ? env::Duration(0) : tracked->next_check - begun);
    }
    if (!std::exchange(database.may_start_run, false)) continue;
    const graph::GraphView view(round.version.in(number));
    for (const auto kind : {graph::StoredStatement::Kind::kTrigger, graph::StoredStatement::Kind::kJob})
      start_runs(database, kind, view, round);
    wait = env::Duration(0);
  }
  report_failing(failing);
  return wait;
}

// Returns whether a run is due.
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
    return false;
  }
  if (tracked->running != nullptr || now() < tracked->retry_at) return false;

  if (outcome) {
    if (stored.state == graph::StoredStatement::State::kActive && (!outcome->ok() || !progress.error.empty()))
      end_run(tracked, *outcome);
    tracked->unrecorded_outcome.reset();
    return false;
  }
  if (!is_scheduled) return false;
  if (stored.kind == graph::StoredStatement::Kind::kTrigger)
    return progress.cursor != graph::current_cursor(view).text() || progress.kept.commits != 0 ||
           !progress.error.empty() || tracked->failed_attempts != 0;
  const uint64_t left_ms = graph::time_until_due_ms(stored, progress, round.now_ms());
  if (left_ms > 0) tracked->next_check = now() + std::chrono::milliseconds(std::min<uint64_t>(left_ms, 1000));
  return left_ms == 0;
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
void BackgroundStatements::start_runs(const Database& database, graph::StoredStatement::Kind kind,
                                      const graph::GraphView& view, const replication::MaintenanceRound& round) {
  const bool is_job = kind == graph::StoredStatement::Kind::kJob;
  const graph::TenantLimits limits = graph::database_of(view).value_or(graph::DatabaseRecord()).options.limits;
  const uint64_t places =
      std::clamp<uint64_t>(limits.transactions.value_or(UINT64_MAX) / 2, 1, is_job ? kMaxRunningJobs : UINT64_MAX);
  uint64_t running = 0;
  for (const auto& tracked : database.statements)
    running += tracked->running != nullptr && tracked->stored->kind == kind ? 1 : 0;
  for (auto due = runnable(database, kind); running < places && !due.empty();) {
    const auto oldest = std::ranges::min_element(due, {}, [](const auto* tracked) { return (*tracked)->last_start; });
    const std::shared_ptr<Tracked>& tracked = **oldest;
    due.erase(oldest);
    tracked->is_due = false;
    if (!check(tracked, round)) continue;
    auto ticket = sessions_->services().replica.issue_ticket(
        {.kind = is_job ? replication::WorkKind::kBound : replication::WorkKind::kRepeatable,
         .database = tracked->database});
    if (!ticket) return;  // a planned handover has begun, and the next leader will start this run
    tracked->ticket = std::move(*ticket);
    ++running;
    start_run(tracked, view);
  }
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
      tracked->next_check = {};
      if (const auto database = databases_.find(tracked->database); database != databases_.end())
        database->second.may_start_run = true;
      // The database may take writes again before the next check.
      tracked->was_closed |= !outcome.ok() && outcome.error().code == ErrorCode::kDatabaseReadOnly;
      if (!is_run) return;
      if (outcome.ok()) tracked->max_commits = std::min(2 * tracked->max_commits, kMaxCommitsOfRun);
      // A guard or a constraint refuses the whole transaction. Shorter runs find the commit that is the cause.
      if (!outcome.ok() && commits > 1 && !postpones_run(outcome.error())) tracked->max_commits = commits / 2;
      else end_run(tracked, outcome);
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
