#include "server/stored/background_task.h"

#include "cypher/procedures/schedule.h"
#include "env/crash/crash_record.h"
#include "env/crash/crashed_statements.h"
#include "server/statement/quarantine_error.h"

namespace graft::server {
namespace {

class ProgressUpdate final : public replication::ClientWrite {
 public:
  ProgressUpdate(BackgroundTask task, BackgroundTask::Change change)
      : task_(std::move(task)), change_(std::move(change)) {}
  bool is_short() const override { return false; }
  graph::DatabaseNo database() const override { return task_.database; }

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget) override {
    graph::StoredProgress progress = graph::read_progress(transaction, *task_.stored);
    if (!task_.may_proceed(transaction.view(), progress)) return Outcome::kDone;
    GRAFT_TRY(change_(transaction, &progress));
    GRAFT_TRY(task_.store(transaction, progress));
    return Outcome::kDone;
  }

 private:
  const BackgroundTask task_;
  const BackgroundTask::Change change_;
};

}  // namespace

bool BackgroundTask::is_current(const graph::GraphView& view) const {
  const auto found = graph::find_stored_statement(view.catalog_data(), stored->kind, stored->name);
  return found != nullptr && found->revision == stored->revision &&
         found->state == graph::StoredStatement::State::kActive;
}

bool BackgroundTask::may_proceed(const graph::GraphView& view, const graph::StoredProgress& progress) const {
  return is_current(view) && (!stored->runs_in_background() || graph::is_scheduled(view, *stored, progress));
}

Status BackgroundTask::check_own_crash(const graph::GraphView& view) const {
  const std::optional<graph::DatabaseRecord> record = graph::database_of(view);
  if (!record) return {};
  constexpr size_t kRecorded = env::CrashRecord::kMaxNameBytes;
  const uint64_t fingerprint = cypher::statement_fingerprint(stored->text);
  for (const replication::QuarantineEntry& entry : sessions->services().quarantine->entries()) {
    if (!entry.cleared && env::share_outermost_statement(entry.fingerprint, fingerprint) &&
        entry.client == stored->title().substr(0, kRecorded) && entry.database == record->name.substr(0, kRecorded))
      return quarantine_error(entry, sessions->services().clock.wall());
  }
  return {};
}

Result<uint64_t> BackgroundTask::cluster_time_ms() const {
  const std::optional<env::Duration> now = sessions->services().replica.cluster_time();
  if (!now) return Error{ErrorCode::kUnavailable, "The cluster's time is not known."};
  return static_cast<uint64_t>(*now / std::chrono::milliseconds(1));
}

Result<StatementSetting> BackgroundTask::owners_setting(const graph::GraphView& view) const {
  GRAFT_TRY_ASSIGN(StatementSetting setting, sessions->setting_in(view));
  GRAFT_TRY(sessions->act_as_owner(*stored, &setting));
  return setting;
}

std::shared_ptr<RunningTransaction> BackgroundTask::enter_registry(const StatementSetting& setting) const {
  // A run in a database that has been stopped is only postponed, which BackgroundStatements does.
  const auto end = [run = canceller](const Error& why) {
    if (why.code == ErrorCode::kTimeout) run->cancel(why.code);
  };
  auto entry = sessions->services().transactions->enter(sessions->origin_of(*stored, setting), end);
  entry->note_database(setting.database->record, true);
  entry->query_begins(stored->text, entry->origin().wall, entry->origin().monotonic, canceller);
  return entry;
}

// This run stands for all that were missed: the next one counts from its end.
Status BackgroundTask::end_job_run(const Result<graph::Value>& result, graph::StoredProgress* progress) const {
  using enum graph::StoredStatement::Occasion;
  GRAFT_TRY_ASSIGN(const uint64_t now_ms, cluster_time_ms());
  const bool counts_on =
      stored->occasion == kUntilZero && result.ok() && result->is_number() && result->as_number() > 0;
  progress->done = !counts_on && !stored->is_endless_job();
  if (stored->occasion == kOnSchedule) {
    // The clocks may have been set back during the run.
    GRAFT_TRY_ASSIGN(progress->due_ms,
                     cypher::next_scheduled_ms(stored->job().schedule, std::max(now_ms, progress->due_ms)));
  } else {
    progress->due_ms = now_ms + (progress->done ? 0 : 1000 * stored->interval_seconds);
  }
  progress->last_run = {.ended_ms = now_ms, .failed = !result.ok()};
  progress->error = result.ok() ? "" : result.error().message;
  progress->in_batches = false;
  return {};
}

Status BackgroundTask::store(graph::GraphTransaction& transaction, const graph::StoredProgress& progress) const {
  if (progress.done) {
    graph::JobOptions options = stored->job();
    const auto is_newer = [&](const graph::StoredStatementPtr& other) {
      return other->kind == stored->kind && other->job().place > options.place && other->job().name == options.name;
    };
    if (progress.error.empty() &&
        std::ranges::any_of(transaction.view().catalog_data().stored_statements(), is_newer)) {
      transaction.drop_stored_statement(stored);  // the listing shows the newer job instead
      return {};
    }
    // The parameters may be personal data, and no further run needs them.
    const bool drops_parameters = progress.error.empty() && !stored->parameters.empty();
    if (std::exchange(options.is_waiting, false) || drops_parameters) {
      auto finished = std::make_shared<graph::StoredStatement>(*stored);
      if (drops_parameters) finished->parameters.clear();
      finished->selector = options.encode();
      transaction.restore_stored_statement(finished);
    }
  }
  return graph::write_progress(transaction, *stored, progress);
}

void BackgroundTask::update(Change change, Done done) const {
  sessions->services().replica.autocommit(std::make_shared<ProgressUpdate>(*this, std::move(change)),
                                          [done = std::move(done)](const Result<replication::CommitOutcome>& result) {
                                            done(result.ok() ? Status() : Status(result.error()));
                                          });
}

void BackgroundTask::record_outcome(const Status& outcome, Done done) const {
  GRAFT_CHECK(!outcome.ok() || !stored->runs_in_background());
  auto change = [task = *this, outcome](graph::GraphTransaction& transaction, graph::StoredProgress* progress) {
    progress->error = outcome.ok() ? "" : outcome.error().message;
    if (!outcome.ok() && outcome.error().code == ErrorCode::kQuarantined) {
      // After another client's crash, the run is tried again until the quarantine has ended.
      if (task.check_own_crash(transaction.view()).ok()) return Status();
      // The quarantine expires, and the statement would then crash the next leader.
      graph::StoredStatement crashed = *task.stored;
      crashed.state = graph::StoredStatement::State::kCrashed;
      return transaction.put_stored_statement(crashed);
    }
    if (task.stored->kind != graph::StoredStatement::Kind::kJob || postpones_run(outcome.error())) return Status();
    return task.end_job_run(outcome.error(), progress);
  };
  update(std::move(change), std::move(done));
}

bool postpones_run(const Error& error) {
  switch (error.code) {
    case ErrorCode::kTransactionTerminated: return false;
    case ErrorCode::kCancelled:
    case ErrorCode::kUnknownOutcome:
    case ErrorCode::kUnauthorized:
    case ErrorCode::kDatabaseReadOnly: return true;
    default: return is_retryable(error.code);
  }
}

}  // namespace graft::server
