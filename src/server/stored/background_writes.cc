#include "server/stored/background_writes.h"

#include <absl/cleanup/cleanup.h>

#include "graph/history/deletion_finder.h"
#include "graph/write/databases/kept_backlog.h"
#include "server/statement/statement_runner.h"
#include "server/stored/trigger_parameters.h"

namespace graft::server {
namespace {

// One transaction fires an `after` trigger for several commits, or the trigger could not keep up with concurrent
// writers. The transaction may reserve data that those writers need, so it stays short.
constexpr env::Duration kTimeOfTriggerRun = std::chrono::milliseconds(50);

class BackgroundRun : public replication::ClientWrite, public std::enable_shared_from_this<BackgroundRun> {
 public:
  BackgroundRun(BackgroundTask task, StatementSetting setting) : task_(std::move(task)), setting_(std::move(setting)) {}

  void submit(BackgroundTask::Done done) {
    auto ended = [self = shared_from_this(), done = std::move(done)](const Result<replication::CommitOutcome>& result) {
      if (!result.ok()) return done(result.error());
      if (!self->unstored_) return done({});
      auto change = [from = self->found_, to = *self->unstored_](graph::GraphTransaction&,
                                                                 graph::StoredProgress* progress) {
        if (*progress == from) *progress = to;
        return Status();
      };
      self->services_.io.post([task = self->task_, change = std::move(change), done] { task.update(change, done); });
    };
    services_.replica.autocommit(shared_from_this(), std::move(ended));
  }

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget budget) final {
    if (budget == Budget::kLane) return Outcome::kOverBudget;
    unstored_.reset();
    graph::StoredProgress progress = found_ = graph::read_progress(transaction, stored_);
    if (!task_.is_current(transaction.view()) || !graph::is_scheduled(transaction.view(), stored_, progress))
      return Outcome::kDone;
    GRAFT_TRY_ASSIGN(setting_, task_.owners_setting(transaction.view()));
    setting_.choose_tenant(false);
    GRAFT_TRY(with_memory_errors([&] { return advance(transaction, &progress); }));
    if (!task_.is_current(transaction.view())) return Outcome::kDone;  // the job has cancelled or replaced itself
    // Without a write, the run's reads are not validated, and so are never reserved against other writers.
    if (transaction.has_changes()) GRAFT_TRY(task_.store(transaction, progress));
    else if (progress != found_) unstored_ = std::move(progress);
    return Outcome::kDone;
  }
  bool is_short() const final { return false; }
  graph::DatabaseNo database() const final { return task_.database; }
  replication::Requester requester() const final {
    return {entry_->number(), [canceller = task_.canceller] { return canceller->error(); }};
  }
  void post_run(env::TaskRunner&, env::Task run) final { services_.tenants->of(task_.database).post(std::move(run)); }

 protected:
  virtual Status advance(graph::GraphTransaction& transaction, graph::StoredProgress* progress) = 0;

  Result<graph::Value> execute(graph::GraphTransaction& transaction, Parameters parameters,
                               graph::DeletedEntities* deleted = nullptr) {
    transaction.leave_out_writes_to(deleted);
    const absl::Cleanup over = [&] { transaction.leave_out_writes_to(nullptr); };
    Statement statement = task_.sessions->statement_of(stored_, std::move(parameters), task_.canceller);
    statement.entry = entry_;
    statement.deleted_entities = deleted;
    auto run = StatementRunner::run_whole(setting_, std::move(statement), *entry_, transaction, {});
    if (!run.outcome.ok()) return run.outcome.error();
    GRAFT_CHECK(*run.outcome == Outcome::kDone);
    return std::move(run.first_value);
  }

  const BackgroundTask task_;
  const graph::StoredStatement& stored_ = *task_.stored;
  const StatementServices& services_ = task_.sessions->services();
  StatementSetting setting_;
  const std::shared_ptr<RunningTransaction> entry_ = task_.enter_registry(setting_);
  graph::StoredProgress found_;  // before the run

 private:
  std::optional<graph::StoredProgress> unstored_;  // of a run that changed nothing
};

class JobRun final : public BackgroundRun {
 public:
  using BackgroundRun::BackgroundRun;
  replication::Author author() const override { return std::make_shared<graph::CommitAuthor>(entry_->author()); }

 private:
  Status advance(graph::GraphTransaction& transaction, graph::StoredProgress* progress) override {
    GRAFT_TRY_ASSIGN(const uint64_t now_ms, task_.cluster_time_ms());
    if (graph::time_until_due_ms(stored_, *progress, now_ms) > 0) return {};
    GRAFT_TRY_ASSIGN(const graph::Value result, execute(transaction, stored_.parameters));
    return task_.end_job_run(result, progress);
  }
};

class AfterTriggerRun final : public BackgroundRun {
 public:
  AfterTriggerRun(BackgroundTask task, StatementSetting setting, size_t max_commits)
      : BackgroundRun(std::move(task), std::move(setting)), max_commits_(max_commits) {}
  replication::Author author() const override {
    return std::make_shared<graph::CommitAuthor>(graph::trigger_author(stored_, found_));
  }
  size_t commits() const { return commits_; }

 private:
  using LastState = std::function<Result<std::optional<graph::DeletedEntity>>(graph::EntityRef)>;

  Status advance(graph::GraphTransaction& transaction, graph::StoredProgress* progress) override {
    commits_ = 0;
    GRAFT_TRY_ASSIGN(const uint64_t now_ms, task_.cluster_time_ms());
    Result<graph::StreamCursor> cursor = graph::parse_cursor(progress->cursor, transaction.view(), 1000 * now_ms);
    if (!cursor.ok()) {
      return Error{ErrorCode::kTriggerFailed,
                   "The trigger has missed commits, because they have left the history or txLogEnrichment was OFF. "
                   "apoc.trigger.skip lets the trigger go on with the commits that remain."};
    }
    const std::string last = graph::current_cursor(transaction.view()).text();
    graph::DeletionFinder deletions(transaction.view());
    graph::KeptBacklog kept(transaction.view(), stored_);
    const auto fire_next = [&]() -> Status {
      if (progress->kept.commits != 0) return fire_kept(transaction, kept, &progress->kept);
      GRAFT_TRY_ASSIGN(cursor, fire_recorded(transaction, *progress, *cursor, deletions));
      progress->cursor = cursor->text();
      return {};
    };
    deadline_ = services_.clock.monotonic() + kTimeOfTriggerRun;
    while ((progress->cursor != last || progress->kept.commits != 0) && commits_ < max_commits_) {
      const graph::GraphTransaction::Savepoint savepoint = transaction.savepoint();
      if (Status fired = fire_next(); !fired.ok()) {
        if (commits_ == 0 || fired.error().code == ErrorCode::kInternal) return fired;
        transaction.rollback_to(savepoint);  // the next run begins with this commit, and reports the error
        break;
      }
      ++commits_;
      if (services_.clock.monotonic() >= deadline_) break;
    }
    std::erase_if(progress->pauses, [&](const auto& pause) { return pause.last_tx <= cursor->tx; });
    progress->error.clear();
    return {};
  }

  Status fire_kept(graph::GraphTransaction& transaction, graph::KeptBacklog& kept, graph::StoredProgress::Kept* at) {
    GRAFT_TRY(kept.open(*at));
    GRAFT_TRY_ASSIGN(const bool has_event, kept.next());
    if (!has_event) return graph::damaged_history();
    const LastState last_state = [&](graph::EntityRef entity) -> Result<std::optional<graph::DeletedEntity>> {
      GRAFT_TRY_ASSIGN(std::optional<graph::DeletedEntity> state, kept.last_state(entity));
      if (!state && commits_ != 0) return lacks_last_state();
      return state;  // without one, the deletion was among the commits that a user has let the trigger skip
    };
    GRAFT_TRY_ASSIGN(const graph::StreamCursor reached, fire(transaction, kept, last_state));
    *at = kept.progress_at(reached.seq);
    return {};
  }

  // Fires for the history's commit after `from`, and returns the new cursor.
  Result<graph::StreamCursor> fire_recorded(graph::GraphTransaction& transaction, const graph::StoredProgress& progress,
                                            const graph::StreamCursor& from, graph::DeletionFinder& deletions) {
    const graph::GraphView& view = transaction.view();
    graph::ChangeStream stream(view, from, {});
    GRAFT_TRY_ASSIGN(const bool has_event, stream.next());
    if (!has_event) return graph::current_cursor(view);
    graph::StreamCursor reached = stream.cursor();
    if (progress.skips(reached.tx) || !graph::fires_after_triggers(stream.origin().author)) {
      reached.seq = graph::StreamCursor::kEndOfCommit;
      return reached;
    }
    const LastState last_state = [&](graph::EntityRef entity) -> Result<std::optional<graph::DeletedEntity>> {
      GRAFT_TRY_ASSIGN(std::optional<graph::DeletedEntity> state, deletions.last_state(entity, stream));
      if (!state) return lacks_last_state();
      return state;
    };
    return fire(transaction, stream, last_state);
  }

  // This run has deleted the entity for an earlier commit. The next run finds that deletion in the history.
  static Error lacks_last_state() {
    return {ErrorCode::kTriggerFailed, "The history lacks the last state of a deleted entity."};
  }

  // Fires for the commit of the stream's current event, or for as much of that commit as fits into memory.
  template <class Stream>
  Result<graph::StreamCursor> fire(graph::GraphTransaction& transaction, Stream& stream, const LastState& last_state) {
    const graph::GraphView& view = transaction.view();
    graph::StreamCursor reached;
    TriggerParameters parameters(view, setting_);
    parameters.build_for(stored_);
    for (bool has_event = true; has_event;) {
      reached = stream.cursor();
      if (parameters.needs_entities()) GRAFT_TRY(add_event(view, stream.event(), last_state, &parameters));
      if (reached.seq == graph::StreamCursor::kEndOfCommit || parameters.is_full()) break;
      GRAFT_TRY_ASSIGN(has_event, stream.next());
    }
    const TriggerParameters::Commit commit{&stream.origin().author, static_cast<int64_t>(reached.tx),
                                           static_cast<int64_t>(reached.time_us / 1000)};
    GRAFT_TRY(execute(transaction, parameters.finish(stored_, commit), parameters.deleted()));
    return reached;
  }

  Status add_event(const graph::GraphView& view, const graph::Event& event, const LastState& last_state,
                   TriggerParameters* out) {
    for (const graph::EntityRef entity : graph::missing_entities(view, event)) {
      if (out->has_deleted(entity)) continue;
      const env::Duration begun = services_.clock.monotonic();
      GRAFT_TRY_ASSIGN(std::optional<graph::DeletedEntity> state, last_state(entity));
      deadline_ += services_.clock.monotonic() - begun;  // or a long backlog would be searched again for each commit
      if (!state) return {};
      out->add_deleted(entity, *std::move(state));
    }
    return out->add(event);
  }

  const size_t max_commits_;
  size_t commits_ = 0;
  env::Duration deadline_{0};
};

}  // namespace

void run_job(BackgroundTask task, StatementSetting setting, BackgroundTask::Done done) {
  std::make_shared<JobRun>(std::move(task), std::move(setting))->submit(std::move(done));
}

void run_after_trigger(BackgroundTask task, StatementSetting setting, size_t max_commits,
                       std::function<void(const Status&, size_t commits)> done) {
  const auto run = std::make_shared<AfterTriggerRun>(std::move(task), std::move(setting), max_commits);
  run->submit([run, done = std::move(done)](const Status& outcome) { done(outcome, run->commits()); });
}

}  // namespace graft::server
