#include "server/transaction/autocommit_statement.h"

#include "server/cluster/member_wait.h"
#include "server/statement/admission.h"
#include "server/statement/change_wait.h"
#include "server/statement/index_wait.h"
#include "server/statement/refusals.h"
#include "server/transaction/lane_statement.h"

namespace graft::server {
namespace {

// NotALeader promises that a request had no effect, so a forwarding member would send the statement again.
Error error_after_batches(Error error) {
  if (neo4j_status(error.code) != neo4j_status(ErrorCode::kNotLeader)) return error;
  return {ErrorCode::kUnknownOutcome,
          "The leader has changed while the statement ran. The batches that it has committed remain: " + error.message};
}

}  // namespace

AutocommitStatement::AutocommitStatement(RequestFlow& flow, StatementSetting setting, Statement statement,
                                         TransactionExtra extra)
    : flow_(flow),
      setting_(std::move(setting)),
      services_(*setting_.services),
      statement_(std::move(statement)),
      extra_(std::move(extra)) {}

void AutocommitStatement::run(Done done) {
  done_ = std::move(done);
  start(services_.replica.applied());
}

// ---- planning and reading ----

// Runs on the io role if possible: handing a short statement to a worker and back costs more than running it.
void AutocommitStatement::start(replication::ReadVersion version) {
  const std::shared_ptr<AutocommitStatement> self = shared_from_this();  // the client's callback may release it
  if (hold_for_indexes(version)) return;
  const Result<bool> here = plan_and_try_read(version, RunOn::kIo);
  if (!here.ok()) return refuse(here.error());
  if (*here) return dispatch();
  const bool brief = is_server_command(statement_.text) && (prepared_ == nullptr || !prepared_->shows_beside_graph());
  env::TaskRunner& runner = services_.control != nullptr && brief ? *services_.control : services_.worker;
  flow_.on_runner(
      runner, statement_.canceller,
      [self, version = std::move(version)] { return self->plan_and_try_read(version, RunOn::kWorker); },
      [self](const Result<bool>& result) { result.ok() ? self->dispatch() : self->refuse(result.error()); });
}

// The database may have been created, started or opened to the user by a commit that this member has yet to apply.
void AutocommitStatement::refuse(Error why) {
  if (wants_commit(statement_)) {
    return await_commit(flow_, setting_, statement_.change_wait, [self = shared_from_this()](const Status& status) {
      status.ok() ? self->start(self->services_.replica.applied()) : self->finish(status);
    });
  }
  const bool must_be_current = extra_.mode == AccessMode::kWrite || !extra_.bookmarks.empty();
  if (may_be_behind_ && must_be_current && !awaited_) return await_version();
  finish(std::move(why));
}

// True: the statement starts again later.
bool AutocommitStatement::hold_for_indexes(const replication::ReadVersion& version) {
  if (held_ || !may_search_text(statement_) || !version.version) return false;
  if (!choose_database(graph::GraphView(version.version), extra_.database, &setting_).ok()) return false;
  auto then = [self = shared_from_this()](const Status& status) {
    status.ok() ? self->start(self->services_.replica.applied()) : self->finish(status);
  };
  held_ = await_searched_indexes(flow_, services_, setting_.bound(version.version), &statement_, std::move(then));
  return held_;
}

// Plans the statement, and begins to read if `version` has all that the client must see. False: it needs a worker.
Result<bool> AutocommitStatement::plan_and_try_read(const replication::ReadVersion& version, RunOn role) {
  if (!version.version) return unavailable_error(services_.replica);
  bool may_read = awaited_;
  if (!awaited_) {
    GRAFT_TRY_ASSIGN(const raft::LogIndex newest, replication::newest_bookmark(extra_.bookmarks, version.position));
    may_read = extra_.mode == AccessMode::kRead && newest <= version.position.index;
  }
  auto view = std::make_shared<const graph::GraphView>(version.version);
  const std::string& name = used_.empty() ? extra_.database : used_;
  may_be_behind_ = may_be_new(name);
  GRAFT_TRY(choose_database(*view, name, &setting_));
  may_be_behind_ = false;
  if (database().is_past() && awaited_) {
    if (role == RunOn::kIo) return false;
    GRAFT_TRY(graph::check_online(database().record));
    GRAFT_TRY_ASSIGN(view, services_.past->at(setting_, statement_, setting_.bound(version.version)));
  } else if (database().number() != 0) {
    view = std::make_shared<const graph::GraphView>(setting_.bound(version.version));
  }
  view = visible_part(std::move(view), setting_);
  if (const uint64_t now = view->catalog().version(); prepared_ == nullptr || catalog_version_ != now) {
    GRAFT_TRY_ASSIGN(prepared_, prepare(setting_, statement_, *view, role));
    if (prepared_ == nullptr) return false;
    catalog_version_ = now;
  }
  const cypher::PreparedQuery& query = *prepared_;
  if (used_.empty()) {
    GRAFT_TRY_ASSIGN(used_, query.used_database(statement_.parameters));
    if (!used_.empty()) {
      prepared_ = nullptr;
      return plan_and_try_read(version, role);
    }
  }
  // Queries about the server never wait, so that an administrator can diagnose an outage.
  if (version.doubtful && !query.asks_server()) return unavailable_error(services_.replica);
  may_be_behind_ = database().record.stopped || database().record.read_only || database().homeless;
  GRAFT_TRY(admit(setting_, statement_, query, *view, &call_));
  may_be_behind_ = false;
  position_ = version.position;
  leading_ = version.leading;
  if (query.mode() == cypher::QueryMode::kExplain) {
    result_ = std::make_shared<StatementResult>(setting_, prepared_, statement_.canceller);
    result_->explain();
    return true;
  }
  if (call_) return true;
  if (query.reads_changes() && query.type() == cypher::QueryType::kRead && !database().is_past()) {
    if (statement_.change_wait == nullptr) statement_.change_wait = std::make_shared<cypher::ChangeWait>();
    statement_.change_wait->seen.reset();
  }
  if (!awaited_ && needs_linearizable()) may_read = false;
  if (query.type() != cypher::QueryType::kRead || (!may_read && !query.asks_server())) return true;
  if (query.shows_beside_graph() && !awaited_) return true;  // may take long, so it has to leave the control role
  GRAFT_TRY_ASSIGN(result_, StatementResult::read(setting_, statement_, prepared_, std::move(view), role));
  if (result_ == nullptr) return false;
  if (query.asks_server()) GRAFT_TRY(result_->produce_all());
  return true;
}

void AutocommitStatement::dispatch() {
  if (result_ != nullptr) return finish({});
  if (call_) return run_server_call();
  if (prepared_->type() == cypher::QueryType::kRead) return await_version();
  if (extra_.mode == AccessMode::kRead) return finish(write_in_read_mode());
  Result<std::string> source = prepared_->copied_database(statement_.parameters);
  if (!source.ok()) return finish(source.error());
  if (!leading_) return start_as_leader();
  if (!source->empty()) return run_copy(std::move(source).value());
  prepared_->commits_in_batches() ? run_batches() : write();
}

// Replies to the client once any required audit entry is recorded.
void AutocommitStatement::finish(Status status) {
  Done done = std::exchange(done_, nullptr);
  if (copied_ != nullptr) services_.worker.post([source = std::exchange(copied_, nullptr)] {});
  if (result_ != nullptr) result_->keep_charge(std::move(statement_.memory));
  const std::optional<AuditEvent> event = audited_as(setting_, prepared_.get(), call_);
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

// Members must agree on what a moment names. And successive polls of a change stream reach different members: one that
// lags would move the client's cursor back, or take it for one from the future.
bool AutocommitStatement::needs_linearizable() const {
  return extra_.mode == AccessMode::kWrite || may_be_behind_ || database().is_past() ||
         (prepared_ != nullptr && prepared_->reads_changes());
}

// Waits for a bookmark, or for ReadIndex.
void AutocommitStatement::await_version() {
  awaited_ = true;
  auto then = [self = shared_from_this()](Result<replication::ReadVersion> version) {
    version.ok() ? self->start(std::move(version).value()) : self->finish(version.error());
  };
  services_.replica.read(read_request(extra_, needs_linearizable()),
                         flow_.callback<replication::ReadVersion>(RequestFlow::Wait::kVersion, std::move(then)));
}

// ---- writing ----

// A write keeps the database and the rights that it was planned with, and only a leader's version is sure to have the
// current ones. So the statement starts again if this member is or becomes the leader, once that has caught up. It
// fails if another member leads, or after a second without a leader.
void AutocommitStatement::start_as_leader() {
  const std::shared_ptr<AutocommitStatement> self = shared_from_this();
  if (services_.replica.leader_hint() == 0) {
    auto known = [self](const Status& status) { status.ok() ? self->start_as_leader() : self->finish(status); };
    return services_.replica.wait_for_leader(kLeaderWait,
                                             flow_.callback<void>(RequestFlow::Wait::kVersion, std::move(known)));
  }
  using Writer = std::unique_ptr<replication::ExplicitTransaction>;
  auto caught_up = [self](const Result<Writer>& unused) {
    unused.ok() ? self->start(self->services_.replica.applied()) : self->finish(unused.error());
  };
  services_.replica.begin({}, flow_.callback<Writer>(RequestFlow::Wait::kVersion, std::move(caught_up)));
}

void AutocommitStatement::write() {
  // The lane shares the setting and the statement: neither changes before the commit.
  const std::shared_ptr<AutocommitStatement> self = shared_from_this();
  auto work =
      std::make_shared<LaneStatement>(std::shared_ptr<const StatementSetting>(self, &setting_),
                                      std::shared_ptr<const Statement>(self, &statement_), prepared_, catalog_version_);
  auto then = [self, work](const Result<replication::CommitOutcome>& outcome) {
    self->prepared_ = work->prepared();
    const cypher::DatabaseCopy* copy = self->statement_.copy.get();
    if (outcome.ok() && copy != nullptr && copy->target) return self->fill_copy(*copy->target, {}, outcome->counters);
    if (outcome.ok() && self->prepared_->waits_for_members()) return self->written(*outcome);
    self->committed(outcome, work->take_rows(), work->take_profile());
  };
  services_.replica.autocommit(work, flow_.callback<replication::CommitOutcome>(RequestFlow::Wait::kCommit,
                                                                                std::move(then), statement_.canceller));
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
  auto then = [self = shared_from_this(), rows, bytes, done = std::move(done)](Status status) mutable {
    std::unique_ptr<cypher::BatchTransaction> batch = self->result_->take_batch();
    if (!status.ok() && self->has_committed()) return done(error_after_batches(std::move(status).error()));
    if (!status.ok() || batch == nullptr) return done(std::move(status));
    self->commit_batch(std::move(batch),
                       [self, rows, bytes, done = std::move(done)] { self->produce(rows, bytes, done); });
  };
  flow_.on_worker(
      statement_.canceller, [result = result_, rows, bytes] { return result->produce(rows, bytes); }, std::move(then));
}

Error AutocommitStatement::abort_error(Error why) const {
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
