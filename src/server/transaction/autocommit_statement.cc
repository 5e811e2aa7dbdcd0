#include "server/transaction/autocommit_statement.h"

#include "server/cluster/member_wait.h"
#include "server/statement/keyed_transaction.h"
#include "server/statement/orphan_watch.h"
#include "server/statement/refusals.h"
#include "server/statement/server_call.h"
#include "server/transaction/autocommit_batches.h"
#include "server/transaction/lane_statement.h"

namespace graft::server {

AutocommitStatement::AutocommitStatement(RequestFlow& flow, StatementSetting setting, Statement statement,
                                         TransactionExtra extra)
    : StatementStart(flow, std::move(setting), statement_, extra_),
      statement_(std::move(statement)),
      extra_(std::move(extra)) {}

AutocommitStatement::~AutocommitStatement() = default;

void AutocommitStatement::run(StatementMeter& meter, Done done) {
  done_ = std::move(done);
  version_ = services_.replica.applied();
  begin(meter);
}

// ---- starting ----

Result<StatementStart::StartVersion> AutocommitStatement::start_version() {
  if (!version_.version) return unavailable_error(services_.replica);
  StartVersion start{.freshness = awaited_, .may_restart = true, .may_write = version_.leading};
  if (awaited_ == Freshness::kUnknown) {
    GRAFT_TRY_ASSIGN(const raft::LogIndex newest, replication::newest_bookmark(extra_.bookmarks, version_.position));
    if (newest <= version_.position.index)
      start.freshness = version_.linearizable ? Freshness::kLinearizable : Freshness::kBookmarks;
  }
  if (version_.doubtful) start.cut_off = unavailable_error(services_.replica);
  if (newest_ == nullptr) newest_ = std::make_shared<const graph::GraphView>(version_.version);
  return start;
}

Status AutocommitStatement::enter_database() {
  return setting_.is_stored ? renew_setting(&setting_) : choose_database(*newest_, extra_.database, &setting_);
}

Status AutocommitStatement::follow_use(const std::string& used, cypher::Effects) {
  // A job stays in its database, and the engine refuses a USE of any other.
  return used.empty() || setting_.is_stored ? Status() : choose_database(*newest_, used, &setting_);
}

PastVersions::View AutocommitStatement::present() const {
  if (database().graph_root() == newest_->database()) return newest_;
  return std::make_shared<const graph::GraphView>(setting_.bound(version_.version));
}

void AutocommitStatement::release_version(StartAction) {
  if (!has_had_effect_) leader_work_.end();
  version_ = {};
  newest_ = nullptr;
}

// A member's applied version never goes back, so what one wait has established holds for all later ones.
void AutocommitStatement::renew_version(Freshness needed, Done done) {
  if (needed <= awaited_) {
    version_ = services_.replica.applied();
    return done({});
  }
  auto then = [self = self(), needed, done = std::move(done)](Result<replication::ReadVersion> version) {
    self->awaits_version_ = false;
    if (!version.ok()) return done(version.error());
    self->version_ = std::move(version).value();
    self->awaited_ = needed;
    done({});
  };
  awaits_version_ = true;
  services_.replica.read(read_request(extra_, needed == Freshness::kLinearizable),
                         flow_.callback<replication::ReadVersion>(RequestFlow::Wait::kVersion, std::move(then)));
}

void AutocommitStatement::started(Status status) {
  position_ = std::move(version_.position);
  version_ = {};
  newest_ = nullptr;
  if (status.ok() && bulk_outcome_) {
    result_->set_counters(bulk_outcome_->counters);
    position_ = bulk_outcome_->position;
  }
  if (!status.ok() || result_ != nullptr) return finish(std::move(status));
  Result<std::string> source = prepared_->copied_database(statement_.parameters);
  if (!source.ok()) return finish(source.error());
  const bool commits_in_steps =
      !source->empty() || prepared_->commits_in_batches() || prepared_->type() == cypher::QueryType::kSchema;
  if (!begin_leader_work(statement_.can_be_forwarded && !commits_in_steps && !has_had_effect_)) return;
  begin_audit();
  if (!source->empty()) {
    if (const storage::VersionRef applied = services_.replica.applied().version)
      last_before_copy_ = graph::database_counts(graph::GraphView(applied)).last_number;
    return run_copy(std::move(source).value());
  }
  if (!prepared_->commits_in_batches()) return write();
  if (batches_ == nullptr) batches_ = std::make_unique<Batches>(*this);
  batches_->run();
}

bool AutocommitStatement::begin_leader_work(bool can_move) {
  using enum replication::WorkKind;
  if (setting_.is_stored) return true;  // a job's scheduler holds the ticket
  if (leader_work_.try_begin({.kind = can_move ? kRepeatable : kBound,
                              .is_new = !has_had_effect_,
                              .database = setting_.database->graph_root()}))
    return true;
  leader_work_.begin_later([self = self()] { self->restart({}); });
  return false;
}

void AutocommitStatement::begin_audit() {
  if (audited_ || !runner_.is_audited_change()) return;
  runner_.audit_with_commit(audited_.emplace(services_.audit));
  audited_->committing();
}

void AutocommitStatement::call_server() {
  const cypher::ServerCall& call = *pending_call();
  const CallEffect effect = call.bulk_change != nullptr ? CallEffect::kCommits : handler_of(call).effect;
  changes_members_ = prepared_->effects().has(cypher::Effect::kChangesMembers);
  if (effect == CallEffect::kHandsOver) leader_work_.end();
  if (effect == CallEffect::kCommits && !begin_leader_work(false)) return;
  begin_audit();
  if (call.bulk_change != nullptr) return run_bulk_change();
  run_handler([self = self(), effect](const Status& status) {
    self->has_had_effect_ |= effect != CallEffect::kNone && self->pending_call() == nullptr;
    // Such a plan has nothing left to do, and a member that has just removed itself could not run it.
    if (status.ok() && self->prepared_->is_server_call() && self->prepared_->columns().empty())
      return self->committed(replication::CommitOutcome{.position = self->services_.replica.applied().position});
    self->restart(status);
  });
}

// After an effect, no error may claim a rollback or invite a retry: a forwarding member or the application would run
// the statement twice.
Error AutocommitStatement::reported_error(Error error) const {
  if (!has_had_effect_) return error;
  const std::string remains =
      batches_ == nullptr
          ? "The changes that the statement has made so far remain, so check them before running it again."
          : "The batches that the statement has committed remain, so read before running it again. "
            "(Transactions committed: at least " +
                std::to_string(batches_->durable_commits()) + ")";
  if (neo4j_status(error.code) == neo4j_status(ErrorCode::kNotLeader))
    error = {ErrorCode::kUnknownOutcome, "The leader has changed while the statement ran."};
  if (error.code == ErrorCode::kConflict)
    error = {ErrorCode::kUnknownOutcome, "The statement has lost a conflict with another writer."};
  if (error.message.starts_with(Canceller::kTerminatedMessage))
    error.message.replace(0, std::string_view(Canceller::kTerminatedMessage).size(),
                          "A user has terminated the statement.");
  if (is_retryable(error.code)) error.code = ErrorCode::kUnknownOutcome;
  if (std::exchange(error.effect, ErrorEffect::kPartial) != ErrorEffect::kPartial)
    error.message += (error.message.ends_with('.') ? " " : ". ") + remains;
  return error;
}

// Replies to the client once any required audit entry is recorded.
void AutocommitStatement::finish(Status status) {
  Done done = std::exchange(done_, nullptr);
  if (!status.ok()) status = reported_error(status.error());
  if (!status.ok() || batches_ == nullptr) leader_work_.end();
  if (statement_.server_calls != nullptr) statement_.server_calls->forbid_interruptions();
  if (result_ != nullptr) result_->keep_charge(std::move(statement_.memory));
  if (status.ok() && last_before_copy_) warn_of_copied_orphans(setting_, statement_, *last_before_copy_);
  if (audited_) audited_->discard();
  // TuGraph's REST calls offer a key to every statement. The attempt that follows without the key is the audited one.
  if (!status.ok() && status.error().message == kCommandRefusesKey && !extra_.idempotency_key.empty())
    return done(std::move(status));
  if (services_.audit == nullptr || !runner_.is_audited_change()) {
    runner_.audit(status);
    return done(std::move(status));
  }
  const auto answer = [done = std::move(done), status](const Status&) { done(status); };
  runner_.audit(status, [recorded = flow_.callback<void>(RequestFlow::Wait::kCommit, answer)] { recorded({}); });
}

// ---- writing ----

replication::CommitCallback AutocommitStatement::on_commit(replication::CommitCallback then) {
  replication::CommitCallback resume =
      flow_.callback<replication::CommitOutcome>(RequestFlow::Wait::kCommit, std::move(then), statement_.canceller);
  if (!audited_) return resume;
  return [self = self(), resume = std::move(resume)](Result<replication::CommitOutcome> outcome) {
    self->audited_->note(outcome.ok() ? Status() : Status(outcome.error()));
    resume(std::move(outcome));
  };
}

void AutocommitStatement::write(std::function<bool(const Result<replication::CommitOutcome>&)> instead) {
  // The runner belongs to the write until the commit calls back.
  const std::shared_ptr<AutocommitStatement> self = this->self();
  auto work = std::make_shared<LaneStatement>(std::shared_ptr<StatementRunner>(self, &runner_), extra_.idempotency_key);
  auto then = [self, work, instead = std::move(instead)](const Result<replication::CommitOutcome>& outcome) {
    if (const std::optional<FirstAnswer>& first = work->first_answer(); outcome.ok() && first)
      return self->repeat(*first, *outcome);
    if (!outcome.ok() && self->pending_call() != nullptr) return self->proceed(StartAction::kCallServer);
    if (instead != nullptr && instead(outcome)) return;
    if (outcome.ok() && self->prepared_->waits_for_members()) return self->written(*outcome);
    self->committed(outcome, work->take_rows(), self->runner_.take_profile());
  };
  services_.replica.autocommit(work, on_commit(std::move(then)));
}

void AutocommitStatement::repeat(const FirstAnswer& first, const replication::CommitOutcome& outcome) {
  result_ = std::make_shared<StatementResult>(setting_, prepared_, statement_.canceller);
  position_ = outcome.position;
  is_committed_ = true;
  finish(result_->repeat(first));
}

// Ends a command that has no rows of its own.
void AutocommitStatement::written(const replication::CommitOutcome& outcome) {
  has_had_effect_ = true;
  const std::optional<env::Duration> wait = prepared_->waits_for_members();
  wait ? await_members(outcome, *wait) : committed(outcome);
}

void AutocommitStatement::await_members(const replication::CommitOutcome& outcome, env::Duration time) {
  auto then = [self = self(), outcome](const Result<cypher::RowBatch>& rows) {
    const replication::ReadVersion applied = self->services_.replica.applied();
    if (!applied.version) return self->finish(unavailable_error(self->services_.replica));
    RecordBuffer records;
    records.append(*rows, self->setting_.format, graph::GraphView(self->setting_.bound(applied.version)));
    self->committed(outcome, std::move(records));
  };
  wait_for_members(setting_, outcome.position.bookmark(), time,
                   flow_.callback<cypher::RowBatch>(RequestFlow::Wait::kCommit, std::move(then)));
}

void AutocommitStatement::committed(const Result<replication::CommitOutcome>& outcome, RecordBuffer rows,
                                    std::optional<cypher::PlanDescription> profile) {
  if (!outcome.ok()) return finish(outcome.error());
  result_ = std::make_shared<StatementResult>(setting_, prepared_, statement_.canceller);
  result_->adopt(std::move(rows), std::move(profile), outcome->counters);
  position_ = outcome->position;
  is_committed_ = prepared_->type() != cypher::QueryType::kRead;
  finish({});
}

// ---- fetching ----

void AutocommitStatement::produce(size_t rows, size_t bytes, Done done) {
  if (batches_ != nullptr) {
    return batches_->produce(rows, bytes, [self = self(), done = std::move(done)](const Status& status) {
      done(status.ok() ? status : Status(self->reported_error(status.error())));
    });
  }
  flow_.on_runner(
      setting_.tenant(), statement_.canceller, [result = result_, rows, bytes] { return result->produce(rows, bytes); },
      [self = self(), done = std::move(done)](Status status) { done(std::move(status)); });
}

// A read that had to wait for the bookmarks names its true version, so that a broken wait would show.
std::string AutocommitStatement::bookmark() const {
  const replication::Position& own = result_->committed() ? *result_->committed() : position_;
  return needed_ == Freshness::kUnknown ? own.not_before(extra_.bookmarks).bookmark() : own.bookmark();
}

Error AutocommitStatement::abort_error(Error why) const {
  if (!is_committed_) return reported_error(std::move(why));
  return {ErrorCode::kUnknownOutcome,
          "The statement has been committed: do not run it again. The rest of its result was discarded before it was "
          "read, because of " +
              std::string(neo4j_status(why.code)) + ".",
          why.detail, ErrorEffect::kPartial};
}

void AutocommitStatement::end(Error why) {
  GRAFT_CHECK(services_.io.is_current());
  if (over_) return;
  over_ = abort_error(std::move(why));
  leader_work_.end();
  // Freeing them may take long.
  services_.worker.post([result = std::exchange(result_, nullptr), parameters = std::move(statement_.parameters),
                         graphs = std::move(statement_.other_graphs)] {});
}

}  // namespace graft::server
