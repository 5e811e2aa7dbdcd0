#include "server/transaction/autocommit_statement.h"

#include <absl/strings/match.h>
#include <absl/strings/str_replace.h>
#include "server/cluster/member_wait.h"
#include "server/statement/admission.h"
#include "server/statement/refusals.h"
#include "server/transaction/lane_statement.h"

namespace graft::server {
namespace {

// Once batches are committed, no error may claim a rollback or invite a retry: a forwarding member or the application
// would run the batches twice.
Error error_after_batches(Error error, uint64_t durable) {
  const std::string remains =
      "The batches that the statement has committed remain, so read before running it again. (Transactions committed: "
      "at least " +
      std::to_string(durable) + ")";
  if (neo4j_status(error.code) == neo4j_status(ErrorCode::kNotLeader))
    return {ErrorCode::kUnknownOutcome, "The leader has changed while the statement ran. " + remains};
  if (error.code == ErrorCode::kConflict)
    return {ErrorCode::kUnknownOutcome, "The statement has lost a conflict with another writer. " + remains};
  absl::StrReplaceAll({{"rolled back", "interrupted"}}, &error.message);
  if (!absl::StrContains(error.message, "Transactions committed")) error.message += " " + remains;
  return error;
}

}  // namespace

AutocommitStatement::AutocommitStatement(RequestFlow& flow, StatementSetting setting, Statement statement,
                                         TransactionExtra extra)
    : StatementStart(flow, std::move(setting), statement_, extra_),
      statement_(std::move(statement)),
      extra_(std::move(extra)) {}

void AutocommitStatement::run(Done done) {
  done_ = std::move(done);
  version_ = services_.replica.applied();
  start();
}

// ---- starting ----

Result<StatementStart::Footing> AutocommitStatement::footing() {
  if (!version_.version) return unavailable_error(services_.replica);
  Footing footing{.freshness = awaited_, .may_restart = true, .may_write = version_.leading};
  if (awaited_ == Freshness::kUnknown) {
    GRAFT_TRY_ASSIGN(const raft::LogIndex newest, replication::newest_bookmark(extra_.bookmarks, version_.position));
    if (newest <= version_.position.index)
      footing.freshness = version_.linearizable ? Freshness::kLinearizable : Freshness::kBookmarks;
  }
  if (version_.doubtful) footing.cut_off = unavailable_error(services_.replica);
  if (newest_ == nullptr) newest_ = std::make_shared<const graph::GraphView>(version_.version);
  return footing;
}

Status AutocommitStatement::enter_database() { return choose_database(*newest_, extra_.database, &setting_); }

Status AutocommitStatement::follow_use(const std::string& used, cypher::Effects) {
  return used.empty() ? Status() : choose_database(*newest_, used, &setting_);
}

PastVersions::View AutocommitStatement::present() const {
  if (database().graph_root() == newest_->database()) return newest_;
  return std::make_shared<const graph::GraphView>(setting_.bound(version_.version));
}

void AutocommitStatement::release_version() {
  version_ = {};
  newest_ = nullptr;
}

// A member's applied version never goes back, so what one wait has established holds for all later ones.
void AutocommitStatement::renew_version(Freshness needed, Done done) {
  if (needed <= awaited_) {
    version_ = services_.replica.applied();
    return done({});
  }
  auto then = [self = shared_from_this(), needed, done = std::move(done)](Result<replication::ReadVersion> version) {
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
  release_version();
  if (!status.ok() || result_ != nullptr) return finish(std::move(status));
  if (const std::optional<AuditEvent> event = audited_as(services_.audit, prepared_.get());
      event && is_change(*event)) {
    audited_.emplace(services_.audit).add(audit_entry(*event, setting_, statement_, {}));
    audited_->committing();
  }
  if (call_) return run_server_call();
  Result<std::string> source = prepared_->copied_database(statement_.parameters);
  if (!source.ok()) return finish(source.error());
  if (!source->empty()) return run_copy(std::move(source).value());
  prepared_->commits_in_batches() ? run_batches() : write();
}

// Replies to the client once any required audit entry is recorded.
void AutocommitStatement::finish(Status status) {
  Done done = std::exchange(done_, nullptr);
  if (copied_ != nullptr) services_.worker.post([source = std::exchange(copied_, nullptr)] {});
  if (result_ != nullptr) result_->keep_charge(std::move(statement_.memory));
  if (audited_) audited_->discard();
  const std::optional<AuditEvent> event = audited_as(services_.audit, prepared_.get());
  // Statements meant for the leader are audited there.
  if (!event || (!status.ok() && status.error().code == ErrorCode::kNotLeader)) return done(std::move(status));
  const AuditEntry entry = audit_entry(*event, setting_, statement_, status);
  if (is_change(*event)) trace_change(entry);
  if (services_.audit == nullptr) return done(std::move(status));
  if (!is_change(*event)) {
    services_.audit->write(entry);
    return done(std::move(status));
  }
  services_.audit->write(entry, [recorded = flow_.callback<void>(RequestFlow::Wait::kCommit,
                                                                 [done = std::move(done), status](const Status&) {
                                                                   done(status);
                                                                 })] { recorded({}); });
}

// ---- writing ----

replication::CommitCallback AutocommitStatement::on_commit(replication::CommitCallback then) {
  replication::CommitCallback resume =
      flow_.callback<replication::CommitOutcome>(RequestFlow::Wait::kCommit, std::move(then), statement_.canceller);
  if (!audited_) return resume;
  return [self = shared_from_this(), resume = std::move(resume)](Result<replication::CommitOutcome> outcome) {
    self->audited_->note(outcome.ok() ? Status() : Status(outcome.error()));
    resume(std::move(outcome));
  };
}

void AutocommitStatement::write() {
  // The lane shares the setting and the statement: neither changes before the commit.
  const std::shared_ptr<AutocommitStatement> self = shared_from_this();
  auto work = std::make_shared<LaneStatement>(std::shared_ptr<const StatementSetting>(self, &setting_),
                                              std::shared_ptr<const Statement>(self, &statement_), prepared_,
                                              catalog_version_, extra_.idempotency_key);
  auto then = [self, work](const Result<replication::CommitOutcome>& outcome) {
    self->prepared_ = work->prepared();
    if (const std::optional<FirstAnswer>& first = work->first_answer(); outcome.ok() && first)
      return self->repeat(*first, *outcome);
    const cypher::DatabaseCopy* copy = self->statement_.copy.get();
    if (outcome.ok() && copy != nullptr && copy->target) return self->fill_copy(*copy->target, {}, outcome->counters);
    if (outcome.ok() && self->prepared_->waits_for_members()) return self->written(*outcome);
    self->committed(outcome, work->take_rows(), work->take_profile());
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
  const std::optional<env::Duration> wait = prepared_->waits_for_members();
  wait ? await_members(outcome, *wait) : committed(outcome);
}

void AutocommitStatement::await_members(const replication::CommitOutcome& outcome, env::Duration time) {
  auto then = [self = shared_from_this(), outcome](const Result<cypher::RowBatch>& rows) {
    self->answer_call(*rows, outcome);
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
  if (pipeline_ != nullptr) pipeline_->set_idle(false);
  auto then = [self = shared_from_this(), rows, bytes, done = std::move(done)](Status status) mutable {
    std::unique_ptr<cypher::BatchTransaction> batch = self->result_->take_batch();
    if (!status.ok() || batch == nullptr) return self->flush_batches(std::move(status), std::move(done));
    self->commit_batch(std::move(batch),
                       [self, rows, bytes, done = std::move(done)] { self->produce(rows, bytes, done); });
  };
  flow_.on_runner(
      setting_.tenant(), statement_.canceller, [result = result_, rows, bytes] { return result->produce(rows, bytes); },
      std::move(then));
}

// Batches run ahead of their commits. Neither rows nor an error leave before those commits are durable.
void AutocommitStatement::flush_batches(Status status, Done done) {
  if (pipeline_ == nullptr) return done(std::move(status));
  pipeline_->set_idle(true);
  auto then = [self = shared_from_this(), status = std::move(status),
               done = std::move(done)](const Result<replication::Position>& position) {
    if (position.ok() && self->has_committed()) self->result_->set_committed(*position);
    if (position.ok()) self->position_ = *position;
    const Status outcome = position.ok() ? status : Status(position.error());
    done(!outcome.ok() && self->has_committed()
             ? Status(error_after_batches(outcome.error(), self->pipeline_->durable_commits()))
             : outcome);
  };
  pipeline_->flush(
      flow_.callback<replication::Position>(RequestFlow::Wait::kCommit, std::move(then), statement_.canceller));
}

// A read that had to wait for the bookmarks names its true version, so that a broken wait would show.
std::string AutocommitStatement::bookmark() const {
  const replication::Position& own = result_->committed() ? *result_->committed() : position_;
  return needed_ == Freshness::kUnknown ? own.not_before(extra_.bookmarks).bookmark() : own.bookmark();
}

Error AutocommitStatement::abort_error(Error why) const {
  if (pipeline_ != nullptr && pipeline_->durable_commits() != 0)
    return error_after_batches(std::move(why), pipeline_->durable_commits());
  if (!is_committed_) return why;
  return {ErrorCode::kUnknownOutcome,
          "The statement has been committed: do not run it again. The rest of its result was discarded before it was "
          "read, because of " +
              std::string(neo4j_status(why.code)) + "."};
}

void AutocommitStatement::end(Error why) {
  GRAFT_CHECK(services_.io.is_current());
  if (over_) return;
  over_ = abort_error(std::move(why));
  // Freeing them may take long.
  services_.worker.post([result = std::exchange(result_, nullptr), parameters = std::move(statement_.parameters)] {});
}

}  // namespace graft::server
