#include "server/transaction/client_transaction.h"

#include <algorithm>

#include "base/error_detail.h"
#include "replication/commit/interruptible_checks.h"
#include "replication/commit/write_limits.h"
#include "server/statement/refusals.h"
#include "server/transaction/transaction_step.h"

namespace graft::server {
namespace {

using replication::Ending;

// After this many, a transaction that wants to write begins as a reader, and its first write gets a retryable error.
constexpr int kMaxElectionsAwaited = 3;

constexpr size_t kMaxOpenResults = 10'000;
// Time limit for a non-leader to begin a transaction that may write. Its disk may hang, and the client should soon try
// another member.
constexpr env::Duration kFollowerTime = std::chrono::seconds(2);

Error leadership_lost() {
  return {ErrorCode::kLeadershipLost,
          "The leader has changed since the transaction began. The transaction was rolled back and may be run again.",
          ErrorDetail::kInterrupted};
}

TimeLimit remaining(TimeLimit limit, env::Duration age) {
  if (limit.time > env::Duration(0)) limit.time = std::max(limit.time - age, env::Duration(1));
  return limit;
}

Error too_many_results() {
  return {ErrorCode::kQueryMemory, "The transaction has " + std::to_string(kMaxOpenResults) +
                                       " open results, which is the limit: consume them before the next query."};
}

}  // namespace

ClientTransaction::ClientTransaction(RequestFlow& flow, StatementSetting setting, TransactionExtra extra,
                                     std::optional<Continuation> continuation)
    : flow_(flow),
      setting_(std::move(setting)),
      services_(*setting_.services),
      extra_(std::move(extra)),
      mobility_(flow, services_, std::move(continuation)),
      limit_(remaining(server::time_limit(extra_.timeout, services_.limits.transaction_timeout), mobility_.age())),
      freshness_(extra_.mode == AccessMode::kWrite || names_moment(extra_.database) ? Freshness::kLinearizable
                                                                                    : Freshness::kBookmarks),
      entries_(services_.audit) {}

// ---- BEGIN ----

void ClientTransaction::begin(Begun done) {
  if (extra_.mode == AccessMode::kRead) return begin_read(freshness_, std::move(done));
  if (services_.replica.leader_hint() != 0) return begin_write(std::move(done));
  auto known = [self = shared_from_this(), done = std::move(done)](const Status& status) {
    status.ok() ? self->begin_write(done) : self->begin_without_leader(status.error(), done);
  };
  services_.replica.wait_for_leader(kLeaderWait, flow_.callback<void>(RequestFlow::Wait::kVersion, std::move(known)));
}

void ClientTransaction::begin_write(Begun done) {
  using Writer = std::unique_ptr<replication::ForkTransaction>;
  auto then = [self = shared_from_this(), done = std::move(done)](Result<Writer> writer) {
    writer.ok() ? self->mobility_.begin_on_leader() : self->mobility_.end();
    if (!writer.ok() && writer.error().code == ErrorCode::kNotLeader)
      return self->begin_read(Freshness::kLinearizable, done);
    if (!writer.ok()) return done(writer.error());
    auto graph = std::make_shared<Graph>();
    graph->writer = std::move(writer).value();
    replication::Position position = graph->writer->read_position();
    self->begun(std::move(graph), std::move(position), done);
  };
  services_.replica.begin(extra_.bookmarks, flow_.callback<Writer>(RequestFlow::Wait::kVersion, std::move(then)));
}

void ClientTransaction::begin_read(Freshness freshness, Begun done) {
  replication::ReadRequest request = read_request(extra_, freshness == Freshness::kLinearizable);
  if (extra_.mode == AccessMode::kWrite)
    request.timeout = std::min(request.timeout, kFollowerTime + services_.replica.latency().failover());
  auto then = [self = shared_from_this(), done = std::move(done)](Result<replication::ReadVersion> version) {
    if (!version.ok()) return done(version.error());
    // An election may have begun while the read waited, and the session has no leader to pass the writes on to.
    const raft::MemberId leader = self->services_.replica.leader_hint();
    const bool leads_elsewhere = leader != 0 && leader != self->services_.replica.self();
    if (self->extra_.mode == AccessMode::kWrite && !leads_elsewhere &&
        self->elections_awaited_ < kMaxElectionsAwaited) {
      self->elections_awaited_++;
      return self->begin(done);
    }
    auto graph = std::make_shared<Graph>();
    graph->reader = std::make_shared<graph::GraphView>(version->version);
    self->begun(std::move(graph), version->position, done);
  };
  services_.replica.read(std::move(request),
                         flow_.callback<replication::ReadVersion>(RequestFlow::Wait::kVersion, std::move(then)));
}

// Lets an administrator find out why there is no leader: drivers send such queries inside transactions.
void ClientTransaction::begin_without_leader(const Error& reason, const Begun& done) {
  const replication::ReadVersion applied = services_.replica.applied();
  if (!applied.version) return done(reason);
  leaderless_ = reason;
  auto graph = std::make_shared<Graph>();
  graph->reader = std::make_shared<graph::GraphView>(applied.version);
  begun(std::move(graph), applied.position, done);
}

void ClientTransaction::begun(std::shared_ptr<Graph> graph, replication::Position position, const Begun& done) {
  graph_ = std::move(graph);
  leadership_ = graph_->writer != nullptr ? graph_->writer->leadership() : nullptr;
  position_ = std::move(position);
  deadline_ = services_.clock.monotonic() + limit_.time;
  StatementSetting setting = setting_;
  const Status chosen = choose_known_database(graph_->present().unrecorded(), extra_.database, &setting);
  // A user without access to the home or default database is refused at the first statement.
  const bool later = !chosen.ok() && setting.database != setting_.database && !may_be_new(extra_.database);
  if (!chosen.ok() && !later) return confirm(chosen, [done](const Status& refusal) { done(refusal.error()); });
  bind(setting);
  done(shared_from_this());  // which may begin again
}

void ClientTransaction::confirm(Status outcome, std::function<void(Status)> done) {
  // These errors say nothing about the data.
  const auto is_interruption = [](ErrorCode code) { return code == ErrorCode::kCancelled || is_retryable(code); };
  if (over_ || graph_->writer == nullptr || graph_->confirmed ||
      (!outcome.ok() && is_interruption(outcome.error().code)))
    return done(std::move(outcome));
  if (!outcome.ok()) graph_->writer->withdraw();
  auto then = [self = shared_from_this(), outcome = std::move(outcome),
               done = std::move(done)](const Result<replication::Position>& position) {
    if (self->over_) return done(*self->over_);
    if (!position.ok()) return done(position.error());
    self->graph_->confirmed = true;
    self->confirmed_position_ = *position;
    done(outcome);
  };
  auto resume = flow_.callback<replication::Position>(RequestFlow::Wait::kVersion, std::move(then));
  graph_->confirmation != nullptr ? graph_->confirmation->await(std::move(resume))
                                  : services_.replica.confirm(*graph_->writer, std::move(resume));
}

// Begins anew in the setting's database, on the same version.
void ClientTransaction::bind(const StatementSetting& setting) {
  setting_ = setting;
  setting_.choose_tenant(database().system);
  graph_->past = nullptr;
  keyed_.reset();
  if (graph_->writer != nullptr) {
    if (!extra_.idempotency_key.empty() && !database().system && !database().is_past())
      keyed_.emplace(setting_, extra_.idempotency_key);
    graph_->writer->use(database().number());
    history_ = std::make_shared<TransactionHistory>(setting_);
    commit_canceller_ = nullptr;
  } else if (graph_->reader->database() != database().graph_root()) {
    graph_->reader = std::make_shared<graph::GraphView>(setting_.bound(graph_->reader->version()));
  }
}

Status ClientTransaction::choose_known_database(const graph::GraphView& newest, std::string_view name,
                                                StatementSetting* setting) const {
  const Status chosen = choose_database(newest, name, setting);
  return !chosen.ok() && leaderless_ && may_be_new(name) ? Status(*leaderless_) : chosen;
}

// Until it has read something, a transaction can move to a new version, even after a change of leader. Its time limit
// goes on.
void ClientTransaction::begin_again(StatementStart::Done done) {
  GRAFT_CHECK(next_result_ == 0);
  if (over_) return done(*over_);
  history_ = nullptr;
  begin([done = std::move(done), deadline = deadline_](const Result<std::shared_ptr<ClientTransaction>>& begun) {
    if (!begun.ok()) return done(begun.error());
    (*begun)->deadline_ = deadline;
    const std::optional<Error> why = (*begun)->over();
    done(why ? Status(*why) : Status());
  });
}

// ---- statements ----

void ClientTransaction::run(std::shared_ptr<Statement> statement, StatementMeter& meter,
                            std::function<void(Result<int64_t>)> done) {
  GRAFT_CHECK(state_ == State::kIdle);
  entry_ = statement->entry;
  set_idle(false);
  if (results_.size() >= kMaxOpenResults) return done(too_many_results());
  state_ = State::kStatement;
  std::make_shared<Step>(shared_from_this(), std::move(statement), std::move(done))->begin(meter);
}

void ClientTransaction::set_idle(bool idle) {
  if (graph_ != nullptr && graph_->writer != nullptr) graph_->writer->set_idle(idle);
}

std::function<void(bool)> ClientTransaction::holding_observer() {
  return [weak = weak_from_this(), &io = services_.io](bool has_lost_data) {
    io.post([weak, has_lost_data] {
      const std::shared_ptr<ClientTransaction> self = weak.lock();
      if (self == nullptr || self->over_) return;
      std::optional<TransactionNote> note = self->mobility_.set_lost_data(has_lost_data);
      if (note && self->send_note != nullptr) self->send_note(*std::move(note));
    });
  };
}

void ClientTransaction::drop() {
  mobility_.end();
  // A worker may still be charging the changes.
  if (!flow_.has_worker() && graph_ != nullptr && may_write()) {
    graph_->writer->graph().release_charge();
    graph_->writer->end_statements(Ending::kRollback);
    graph_->writer->withdraw();  // the waiters need not wait until a worker has freed the transaction
  }
  if (state_ == State::kAwaitingRenewal && graph_ != nullptr) graph_->writer->withdraw();
}

// ---- results ----

std::shared_ptr<StatementResult> ClientTransaction::result(int64_t number) const {
  const auto found = results_.find(number);
  return found == results_.end() ? nullptr : found->second;
}

std::optional<TransactionNote> ClientTransaction::take_note(int64_t number, bool with_bookmark) {
  if (over_ || !may_write()) return std::nullopt;
  const bool is_complete = with_bookmark && graph_->confirmed && !writes_ && !keyed_ && !graph_->writer->has_written();
  return mobility_.take_note(static_cast<uint64_t>(number), graph_->writer->database(), results_.at(number)->sources(),
                             is_complete ? confirmed_position_.bookmark() : "");
}

void ClientTransaction::produce(std::shared_ptr<StatementResult> result, size_t rows, size_t bytes,
                                std::function<void(Status)> done) {
  set_idle(false);
  flow_.on_runner(
      setting_.tenant(), result->canceller(),
      [self = shared_from_this(), graph = graph_, result, rows, bytes] {
        const auto work = [&] { return result->produce(rows, bytes); };
        return graph->writer != nullptr ? graph->writer->read_for_earlier_statements(work) : work();
      },
      [self = shared_from_this(), done = std::move(done)](Status status) {
        const std::optional<Error> why = self->over();
        done(why ? Status(*why) : std::move(status));
      });
}

// ---- the end ----

// Ends the transaction's work on the leader, and calls `done` once the audited changes are recorded.
std::function<void(Result<replication::Position>)> ClientTransaction::recorded(
    std::function<void(Result<replication::Position>)> done) {
  return [self = shared_from_this(), done = std::move(done)](Result<replication::Position> position) {
    self->mobility_.end();
    if (self->entries_.empty()) return done(std::move(position));
    const Status status = position.ok() ? Status() : Status(position.error());
    auto then = [done, position](const Status&) { done(position); };
    self->entries_.committed(
        status, [answer = self->flow_.callback<void>(RequestFlow::Wait::kCommit, std::move(then))] { answer({}); });
  };
}

// Also if it has only read: it may have decided not to write, and a repetition must come to the same end.
Status ClientTransaction::add_receipt() {
  GRAFT_TRY_ASSIGN(std::optional<graph::Receipt> receipt, keyed_->receipt());
  graph::GraphTransaction& graph = graph_->writer->graph();
  if (!receipt || (database().record.read_only && !graph.has_changes())) return {};
  history_->end_with(*receipt);
  return graph.add_receipt(*std::move(receipt));
}

void ClientTransaction::commit(std::function<void(Result<replication::Position>)> done) {
  GRAFT_CHECK(state_ == State::kIdle);
  if (graph_->writer == nullptr) return done(leaderless_ ? position_.not_before(extra_.bookmarks) : position_);
  if (Status allowed = renew_setting(&setting_); !allowed.ok()) return done(allowed.error());
  GRAFT_CHECK(!graph_->writer->graph().has_changes() || !history_->has_unrecorded_reads());
  set_idle(false);
  if (!mobility_.try_commit(graph_->writer->is_small())) {
    return mobility_.work().begin_later([self = shared_from_this(), done = std::move(done)] {
      const std::optional<Error> why = self->over();
      why ? done(*why) : self->commit(done);
    });
  }
  state_ = State::kCommit;
  graph_->writer->author = author_of(setting_, entry_);
  auto check = [self = shared_from_this()] { return self->check_for_commit(); };
  auto checked = [self = shared_from_this(), done = recorded(std::move(done))](const Status& status) mutable {
    if (status.ok() && self->graph_->writer->graph().has_changes()) return self->send_commit(std::move(done));
    self->graph_->writer->withdraw();
    self->confirm(status, [self, done = std::move(done)](const Status& outcome) {
      done(outcome.ok() ? Result<replication::Position>(self->confirmed_position_) : outcome.error());
    });
  };
  const env::Duration begun = services_.clock.monotonic();
  if (!results_.empty() || !graph_->writer->is_small() || !services_.io_backoff->may_run(begun))
    return flow_.on_worker(nullptr, std::move(check), std::move(checked));
  graph::GraphTransaction& transaction = graph_->writer->graph();
  transaction.limit_cost(replication::kSmallWriteCost);
  Status status = with_memory_errors(check);
  transaction.limit_cost(std::nullopt);
  // The commit repeats a check that was too long for this thread, and does so on a worker.
  if (!status.ok() && status.error().code == ErrorCode::kTimeout && transaction.awaits_costly_checks()) status = {};
  services_.io_backoff->ran(begun, services_.clock.monotonic());
  checked(status);
}

// The checks read the graph. Ending the results frees the memory that they hold.
Status ClientTransaction::check_for_commit() {
  results_.clear();
  graph_->writer->end_statements(Ending::kCommit);
  if (keyed_) GRAFT_TRY(add_receipt());
  graph::GraphTransaction& graph = graph_->writer->graph();
  return replication::check_interruptibly(graph, graph_->writer->requester.interruption,
                                          [&] { return graph.check_before_triggers(); });
}

void ClientTransaction::send_commit(std::function<void(Result<replication::Position>)> done) {
  GRAFT_CHECK(state_ == State::kCommit);
  auto committed = [done = std::move(done)](Result<replication::CommitOutcome> outcome) {
    if (!outcome.ok()) return done(outcome.error());
    done(std::move(outcome->position));
  };
  replication::CommitCallback resume =
      flow_.callback<replication::CommitOutcome>(RequestFlow::Wait::kCommit, std::move(committed), commit_canceller_);
  if (!entries_.empty()) {
    entries_.committing();
    resume = [self = shared_from_this(), resume = std::move(resume)](Result<replication::CommitOutcome> outcome) {
      self->entries_.note(outcome.ok() ? Status() : Status(outcome.error()));
      resume(std::move(outcome));
    };
  }
  services_.replica.commit(std::move(graph_->writer), history_->complete() ? history_ : nullptr, std::move(resume));
}

void ClientTransaction::end(Error why) {
  GRAFT_CHECK(services_.io.is_current());
  if (over_) return;
  over_ = std::move(why);
  mobility_.end();
  if (flow_.waits_for() == RequestFlow::Wait::kWorker) return;
  if (may_write()) graph_->writer->graph().release_charge();
  if (graph_->writer != nullptr) graph_->writer->withdraw();
  services_.worker.post([graph = std::exchange(graph_, nullptr), results = std::exchange(results_, {}),
                         history = std::exchange(history_, nullptr)]() mutable { results.clear(); });
}

std::optional<Error> ClientTransaction::over() const {
  if (over_) return over_;
  const bool needs_leadership = writes_ || mobility_.moves_at_once() || mobility_.withholds_first_intents() ||
                                (!graph_->confirmed && graph_->confirmation == nullptr);
  if (needs_leadership && graph_->writer != nullptr && graph_->writer->outlived_term()) return leadership_lost();
  return std::nullopt;
}

}  // namespace graft::server
