#include "server/stored/background_writes.h"

#include "graph/history/change_stream.h"
#include "graph/history/event_values.h"
#include "graph/write/stored_progress.h"
#include "server/stored/trigger_parameters.h"

namespace graft::server {
namespace {

// One transaction fires an `after` trigger for several commits, or the trigger could not keep up with concurrent
// writers. The transaction may reserve data that those writers need, so it stays short.
constexpr env::Duration kTimeOfTriggerRun = std::chrono::milliseconds(50);
constexpr size_t kMaxCommitsOfTriggerRun = 10'000;

class StoredStatementWrite : public replication::ClientWrite {
 public:
  explicit StoredStatementWrite(BackgroundTask task) : task_(std::move(task)) {}
  bool is_short() const override { return false; }
  graph::DatabaseNo database() const override { return task_.database; }

 protected:
  bool is_current(const graph::GraphView& view) const {
    const auto found = graph::find_stored_statement(view.catalog_data(), stored_.kind, stored_.name);
    return found != nullptr && found->revision == stored_.revision &&
           found->state == graph::StoredStatement::State::kActive;
  }
  Result<uint64_t> cluster_time_ms() const {
    const std::optional<env::Duration> now = services_.replica.cluster_time();
    if (!now) return Error{ErrorCode::kUnavailable, "The cluster's time is not known."};
    return static_cast<uint64_t>(*now / std::chrono::milliseconds(1));
  }
  // Missed runs are not made up: the interval counts from the end of this run.
  Status schedule_next_run(bool repeats, graph::StoredProgress* progress) const {
    GRAFT_TRY_ASSIGN(const uint64_t now_ms, cluster_time_ms());
    progress->done = !repeats && stored_.occasion != graph::StoredStatement::Occasion::kRepeatedly;
    progress->due_ms = now_ms + (progress->done ? 0 : 1000 * stored_.interval_seconds);
    return {};
  }

  const BackgroundTask task_;
  const graph::StoredStatement& stored_ = *task_.stored;
  const StatementServices& services_ = task_.runner->services();
};

class OutcomeRecord final : public StoredStatementWrite {
 public:
  OutcomeRecord(BackgroundTask task, Status outcome)
      : StoredStatementWrite(std::move(task)), outcome_(std::move(outcome)) {}

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget) override {
    graph::StoredProgress progress = graph::read_progress(transaction, stored_);
    if (!is_current(transaction.view()) || progress.done) return Outcome::kDone;
    progress.error = outcome_.ok() ? "" : outcome_.error().message;
    if (!outcome_.ok() && outcome_.error().code == ErrorCode::kQuarantined) {
      // The quarantine expires, and the statement would then crash the next leader.
      graph::StoredStatement crashed = stored_;
      crashed.state = graph::StoredStatement::State::kCrashed;
      GRAFT_TRY(transaction.put_stored_statement(crashed));
    } else if (stored_.kind == graph::StoredStatement::Kind::kJob && !postpones_run(outcome_.error())) {
      GRAFT_TRY(schedule_next_run(false, &progress));
    }
    GRAFT_TRY(graph::write_progress(transaction, stored_, progress));
    return Outcome::kDone;
  }

 private:
  const Status outcome_;
};

// A run appears in SHOW TRANSACTIONS, and counts as one of its database's transactions.
class BackgroundRun : public StoredStatementWrite {
 public:
  BackgroundRun(BackgroundTask task, const char* metadata_key) : StoredStatementWrite(std::move(task)) {
    const env::Clock& clock = services_.clock;
    entry_ = services_.transactions->enter({.user = stored_.owner_name,
                                            .metadata = {{metadata_key, graph::Value::string(stored_.name)}},
                                            .wall = clock.wall(),
                                            .monotonic = clock.monotonic()},
                                           [] {});
    entry_->query_begins(stored_.text, clock.wall(), clock.monotonic(), task_.canceller);
  }

  Result<Outcome> run(graph::GraphTransaction& transaction, Budget budget) final {
    if (budget == Budget::kLane) return Outcome::kOverBudget;
    const graph::StoredProgress progress = graph::read_progress(transaction, stored_);
    if (!is_current(transaction.view()) || !graph::is_scheduled(transaction.view(), stored_, progress))
      return Outcome::kDone;
    GRAFT_TRY_ASSIGN(setting_, task_.runner->setting_in(transaction.view()));
    setting_.choose_tenant(false);
    entry_->note_database(setting_.database->record, true);
    GRAFT_TRY(task_.runner->act_as_owner(stored_, &setting_));
    GRAFT_TRY(with_memory_errors([&] { return advance(transaction, progress); }));
    return Outcome::kDone;
  }
  replication::Requester requester() const final {
    return {entry_->number(), stored_.revision, [canceller = task_.canceller] { return canceller->error(); }};
  }
  void post_run(env::TaskRunner&, env::Task run) final { services_.tenants->of(task_.database).post(std::move(run)); }

 protected:
  virtual Status advance(graph::GraphTransaction& transaction, graph::StoredProgress progress) = 0;

  Result<graph::Value> execute(graph::GraphTransaction& transaction, Parameters parameters,
                               const graph::DeletedEntities* deleted = nullptr) {
    Statement statement{.text = stored_.text,
                        .parameters = std::move(parameters),
                        .canceller = task_.canceller,
                        .transaction_number = entry_->number(),
                        .entry = entry_};
    return task_.runner->run(setting_, std::move(statement), transaction, {.deleted = deleted});
  }

  std::shared_ptr<RunningTransaction> entry_;
  StatementSetting setting_;
};

class JobRun final : public BackgroundRun {
 public:
  explicit JobRun(BackgroundTask task) : BackgroundRun(std::move(task), "graft.job") {}

  replication::Author author() const override {
    auto author = std::make_shared<graph::CommitAuthor>(entry_->author());
    author->user = setting_.user;
    return author;
  }

 private:
  Status advance(graph::GraphTransaction& transaction, graph::StoredProgress progress) override {
    GRAFT_TRY_ASSIGN(const uint64_t now_ms, cluster_time_ms());
    if (graph::time_until_due_ms(stored_, progress, now_ms) > 0) return {};
    GRAFT_TRY_ASSIGN(const graph::Value result, execute(transaction, stored_.parameters));
    if (!is_current(transaction.view())) return {};  // the job has cancelled or replaced itself
    const bool counts_down = stored_.occasion == graph::StoredStatement::Occasion::kUntilZero;
    GRAFT_TRY(schedule_next_run(counts_down && result.is_number() && result.as_number() > 0, &progress));
    progress.error.clear();
    return graph::write_progress(transaction, stored_, progress);
  }
};

// The entities of an event that no longer exist, with the state that the event has of them.
std::map<graph::EntityRef, graph::DeletedEntity> missing_entities(const graph::GraphView& view,
                                                                  const graph::Event& event) {
  std::map<graph::EntityRef, graph::DeletedEntity> missing;
  if (event.operation != graph::Operation::kDelete && !graph::exists(view, event.entity)) {
    missing[event.entity] = {graph::changed_labels(event.identity.labels, event.labels_removed, event.labels_added),
                             event.after, event.relationship};
  }
  if (event.entity.is_node()) return missing;
  if (!view.node_exists(event.relationship.start))
    missing[graph::EntityRef::node(event.relationship.start)].labels = event.start.labels;
  if (!view.node_exists(event.relationship.end))
    missing[graph::EntityRef::node(event.relationship.end)].labels = event.end.labels;
  return missing;
}

class AfterTriggerRun final : public BackgroundRun {
 public:
  explicit AfterTriggerRun(BackgroundTask task) : BackgroundRun(std::move(task), "graft.trigger") {}
  replication::Author author() const override { return trigger_author(stored_); }

 private:
  enum class Missing : uint8_t { kInclude, kLeaveOut };

  Status advance(graph::GraphTransaction& transaction, graph::StoredProgress progress) override {
    GRAFT_TRY_ASSIGN(const uint64_t now_ms, cluster_time_ms());
    Result<graph::StreamCursor> cursor = graph::parse_cursor(progress.cursor, transaction.view(), 1000 * now_ms);
    if (!cursor.ok()) {
      return Error{ErrorCode::kTriggerFailed,
                   "The trigger has missed commits, because they have left the history or txLogEnrichment was OFF. "
                   "apoc.trigger.start lets the trigger go on with new commits."};
    }
    const std::string last = graph::current_cursor(transaction.view()).text();
    const env::Duration end = services_.clock.monotonic() + kTimeOfTriggerRun;
    for (size_t fired = 0; progress.cursor != last && fired < kMaxCommitsOfTriggerRun; ++fired) {
      const graph::GraphTransaction::Savepoint savepoint = transaction.savepoint();
      Result<graph::StreamCursor> next = fire_next(transaction, *cursor, Missing::kInclude);
      // A trigger cannot link to a node that has been deleted since, and no later attempt would fare better.
      if (!next.ok() && next.error().code == ErrorCode::kEntityNotFound) {
        transaction.rollback_to(savepoint);
        next = fire_next(transaction, *cursor, Missing::kLeaveOut);
      }
      if (!next.ok()) {
        if (fired == 0 || next.error().code == ErrorCode::kInternal) return next.error();
        transaction.rollback_to(savepoint);  // the next run begins with this commit, and reports the error
        break;
      }
      cursor = *next;
      progress.cursor = cursor->text();
      if (services_.clock.monotonic() >= end) break;
    }
    progress.error.clear();
    return graph::write_progress(transaction, stored_, progress);
  }

  // Fires for the commit after `from`, or for as much of that commit as fits into memory. Returns the new cursor.
  Result<graph::StreamCursor> fire_next(graph::GraphTransaction& transaction, const graph::StreamCursor& from,
                                        Missing how) {
    const graph::GraphView& view = transaction.view();
    graph::ChangeStream stream(view, from, {});
    GRAFT_TRY_ASSIGN(bool has_event, stream.next());
    if (!has_event) return graph::current_cursor(view);
    graph::StreamCursor reached = stream.cursor();
    if (is_trigger_author(stream.origin().author)) {
      reached.seq = graph::StreamCursor::kEndOfCommit;
      return reached;
    }
    TriggerParameters parameters(view, setting_);
    parameters.build_for(stored_);
    while (has_event) {
      reached = stream.cursor();
      if (parameters.needs_entities()) GRAFT_TRY(add_event(view, stream.event(), how, &parameters));
      if (reached.seq == graph::StreamCursor::kEndOfCommit || parameters.is_full()) break;
      GRAFT_TRY_ASSIGN(has_event, stream.next());
    }
    const TriggerParameters::Commit commit{&stream.origin().author, static_cast<int64_t>(reached.tx),
                                           static_cast<int64_t>(reached.time_us / 1000)};
    GRAFT_TRY(execute(transaction, parameters.finish(stored_, commit), parameters.deleted()));
    GRAFT_TRY(transaction.check_constraints());
    return reached;
  }

  static Status add_event(const graph::GraphView& view, const graph::Event& event, Missing how,
                          TriggerParameters* out) {
    std::map<graph::EntityRef, graph::DeletedEntity> missing = missing_entities(view, event);
    if (how == Missing::kLeaveOut && !missing.empty()) return {};
    for (auto& [entity, state] : missing) out->add_deleted(entity, std::move(state));
    return out->add(event);
  }
};

}  // namespace

std::shared_ptr<replication::ClientWrite> make_background_run(BackgroundTask task) {
  GRAFT_CHECK(task.stored->runs_in_background());
  if (task.stored->kind == graph::StoredStatement::Kind::kJob) return std::make_shared<JobRun>(std::move(task));
  return std::make_shared<AfterTriggerRun>(std::move(task));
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

std::shared_ptr<replication::ClientWrite> make_outcome_record(BackgroundTask task, Status outcome) {
  GRAFT_CHECK(!outcome.ok() || !task.stored->runs_in_background());
  return std::make_shared<OutcomeRecord>(std::move(task), std::move(outcome));
}

}  // namespace graft::server
