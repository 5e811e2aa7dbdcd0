#include "server/stored/background_statements.h"

#include <fmt/format.h>

#include "env/printable.h"
#include "env/role_handle.h"
#include "env/trace_limited.h"
#include "graph/history/change_stream.h"
#include "graph/write/stored_progress.h"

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

BackgroundStatements::BackgroundStatements(std::shared_ptr<OwnerRunner> runner,
                                           std::shared_ptr<BeforeTriggers> before_triggers, env::TaskRunner& background,
                                           prometheus::Registry& metrics)
    : runner_(std::move(runner)),
      before_triggers_(std::move(before_triggers)),
      background_(background),
      failing_(prometheus::BuildGauge()
                   .Name("graft_stored_statements_failing")
                   .Help("On the leader: triggers and jobs whose last run failed, or that are far behind.")
                   .Register(metrics)
                   .Add({})) {}

std::string BackgroundStatements::warning() const {
  const auto count = static_cast<uint64_t>(failing_.Value());
  if (count == 0) return {};
  return fmt::format("{} failing or far behind: see the leader's log, apoc.trigger.list() and apoc.periodic.list()",
                     count == 1 ? "a trigger or job is" : fmt::format("{} triggers or jobs are", count));
}

void BackgroundStatements::on_leadership_lost() {
  for (const auto& [number, database] : std::exchange(databases_, {})) {
    for (const auto& [revision, tracked] : database.by_revision) {
      if (tracked->running != nullptr) tracked->running->cancel();
    }
  }
  seen_roots_ = {};
  failing_.Set(0);
}

// Called for a database that may have changed.
void BackgroundStatements::follow(const graph::GraphView& view) {
  const graph::CatalogData::StoredStatements& all = view.catalog_data().stored_statements();
  if (all.empty() && !databases_.contains(view.database())) return;
  Database& database = databases_[view.database()];
  const bool exists = graph::database_of(view).has_value();  // snapshots and dropped databases have catalogs too
  if (std::exchange(database.catalog, view.meta().sums.catalog) != view.meta().sums.catalog || !exists) {
    auto former = std::exchange(database.by_revision, {});
    for (const graph::StoredStatementPtr& stored : all) {
      if (!exists || stored->occasion == graph::StoredStatement::Occasion::kCall ||
          stored->state == graph::StoredStatement::State::kStopped)
        continue;
      auto known = former.extract(stored->revision);
      const auto tracked = known ? known.mapped() : std::make_shared<Tracked>(Tracked{.database = view.database()});
      tracked->stored = stored;
      database.by_revision[stored->revision] = tracked;
    }
    for (const auto& [revision, tracked] : former) {
      if (tracked->running != nullptr) tracked->running->cancel();
    }
  }
  for (const auto& [revision, tracked] : database.by_revision) {
    if (tracked->stored->occasion == graph::StoredStatement::Occasion::kAfterCommit) tracked->next_check = {};
  }
  if (database.by_revision.empty()) databases_.erase(view.database());
}

env::Duration BackgroundStatements::poll(const replication::MaintenanceRound& round) {
  if (!runner_->is_ready()) return kStoredPollInterval;
  follow(graph::GraphView(round.version.in(0)));
  for (const graph::DatabaseNo changed : round.version.changed_roots(&seen_roots_))
    follow(graph::GraphView(round.version.in(changed)));
  const BeforeTriggers::Outcomes outcomes = before_triggers_->take_outcomes(failing_.Value() > 0);
  const env::Duration begun = now();
  env::Duration wait = kStoredPollInterval;
  double failing = 0;
  for (const auto& [number, database] : databases_) {
    for (const auto& [revision, tracked] : database.by_revision) {
      if (const auto found = outcomes.find({number, revision}); found != outcomes.end()) {
        tracked->unrecorded_outcome = found->second;
        tracked->next_check = {};
      }
      if (begun >= tracked->next_check) check(tracked, round);
      failing += tracked->failing ? 1 : 0;
      const bool follows_commits = tracked->stored->occasion == graph::StoredStatement::Occasion::kAfterCommit;
      wait = std::min(wait, follows_commits || tracked->running ? env::Duration(0) : tracked->next_check - begun);
    }
  }
  failing_.Set(failing);
  return wait;
}

size_t BackgroundStatements::running_jobs(graph::DatabaseNo database) const {
  return static_cast<size_t>(std::ranges::count_if(databases_.at(database).by_revision, [](const auto& entry) {
    return entry.second->running != nullptr && entry.second->stored->kind == graph::StoredStatement::Kind::kJob;
  }));
}

void BackgroundStatements::check(const std::shared_ptr<Tracked>& tracked, const replication::MaintenanceRound& round) {
  const graph::StoredStatement& stored = *tracked->stored;
  const graph::GraphView view(round.version.in(tracked->database));
  const std::optional<graph::DatabaseRecord> database = graph::database_of(view);
  const graph::StoredProgress progress = graph::read_progress(view, stored);
  const bool is_paused = stored.runs_in_background() && progress.incarnation != graph::database_incarnation(view);
  const std::optional<Status>& outcome = tracked->unrecorded_outcome;
  tracked->next_check = now() + kStoredCheckInterval;
  tracked->failing =
      database && !is_paused &&
      (!progress.error.empty() || tracked->failed_attempts > kUnreportedAttempts || (outcome && !outcome->ok()) ||
       is_far_behind(view, *database, progress.cursor, 1000 * round.now_ms()));
  if (!database || is_paused || database->copying || !graph::check_writable(*database).ok()) {
    if (tracked->running != nullptr) tracked->running->cancel();
    return;
  }
  if (tracked->running != nullptr || now() < tracked->retry_at) return;

  if (outcome) {
    if (stored.state == graph::StoredStatement::State::kActive && (!outcome->ok() || !progress.error.empty()))
      end_run(tracked, *outcome);
    return tracked->unrecorded_outcome.reset();
  }
  if (!graph::is_scheduled(view, stored, progress)) return;
  if (stored.kind == graph::StoredStatement::Kind::kTrigger) {
    if (progress.cursor == graph::current_cursor(view).text() && progress.error.empty() &&
        tracked->failed_attempts == 0)
      return;
  } else if (const uint64_t left_ms = graph::time_until_due_ms(stored, progress, round.now_ms()); left_ms > 0) {
    tracked->next_check = now() + std::chrono::milliseconds(std::min<uint64_t>(left_ms, 1000));
    return;
  } else if (running_jobs(tracked->database) >= kMaxRunningJobs) {
    tracked->next_check = now() + kFirstStoredRetry;
    return;
  }
  std::optional<replication::WorkTicket> ticket = runner_->services().replica.issue_ticket(
      stored.kind == graph::StoredStatement::Kind::kJob ? replication::WorkLength::kLong
                                                        : replication::WorkLength::kShort);
  if (!ticket) return;  // a planned handover has begun, and the next leader will start this run
  tracked->ticket = std::move(*ticket);
  submit(tracked, make_background_run(begin_task(*tracked)), true);
}

BackgroundTask BackgroundStatements::begin_task(Tracked& tracked) const {
  tracked.running = std::make_shared<Canceller>();
  return {runner_, tracked.database, tracked.stored, tracked.running};
}

void BackgroundStatements::submit(const std::shared_ptr<Tracked>& tracked,
                                  std::shared_ptr<replication::ClientWrite> write, bool is_run) {
  const env::RoleHandle role(background_, weak_from_this());
  runner_->services().replica.autocommit(std::move(write), [=, this](const Result<replication::CommitOutcome>& result) {
    role.post([this, tracked, is_run, outcome = result.ok() ? Status() : Status(result.error())] {
      tracked->running = nullptr;
      tracked->ticket = {};
      tracked->next_check = {};
      if (is_run) end_run(tracked, outcome);
    });
  });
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
    const replication::ReadVersion applied = runner_->services().replica.applied();
    const auto database = applied.version
                              ? graph::database_by_number(graph::GraphView(applied.version), tracked->database)
                              : std::nullopt;
    env::trace_limited(env::TraceLevel::kWarning, "stored", "the {} in database '{}' has failed with {}",
                       env::printable(tracked->stored->title()), database ? database->name : "",
                       neo4j_status(outcome.error().code));
  }
  submit(tracked, make_outcome_record(begin_task(*tracked), outcome), false);
}

}  // namespace graft::server
