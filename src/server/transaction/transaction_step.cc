#include "server/transaction/transaction_step.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/error_detail.h"
#include "replication/commit/commit_errors.h"
#include "replication/commit/contention/reservation.h"
#include "replication/commit/write_limits.h"
#include "server/statement/refusals.h"
#include "server/statement/requester.h"
#include "server/statement/statement_graphs.h"

namespace graft::server {
namespace {

using replication::Claim;
using Remedy = replication::RerunPolicy::Remedy;

constexpr size_t kBytesReservedAhead = size_t{1} << 20;

Error batches_in_transaction() {
  return {ErrorCode::kTransactionStartFailed,
          "A query with 'CALL { ... } IN TRANSACTIONS' can only be executed in an implicit transaction, but tried to "
          "execute in an explicit transaction.",
          ErrorDetail::kNeedsAutocommit};
}

}  // namespace

ClientTransaction::Step::Step(std::shared_ptr<ClientTransaction> transaction, std::shared_ptr<Statement> statement,
                              std::function<void(Result<int64_t>)> done)
    : StatementStart(transaction->flow_, transaction->setting_, *statement, transaction->extra_),
      transaction_(std::move(transaction)),
      statement_(std::move(statement)),
      done_(std::move(done)) {
  take_time_and_sources();
}

void ClientTransaction::Step::take_time_and_sources() {
  ClientTransaction& tx = *transaction_;
  if (tx.history_ != nullptr && statement_->server_calls == nullptr) {
    statement_->sources = std::make_shared<StatementSources>(services_.clock, services_.random);
    tx.mobility_.supply_sources(number(), *statement_->sources);
  }
  if (is_first()) tx.first_time_ = std::make_shared<env::Duration>(0);
  // A time from the former leader counts even if this run does not ask for it.
  if (*tx.first_time_ == env::Duration(0) && statement_->sources != nullptr)
    *tx.first_time_ = std::chrono::floor<std::chrono::microseconds>(statement_->sources->first_time());
  statement_->transaction_time = tx.first_time_;
  if (tx.limit_.time == env::Duration(0)) return;
  statement_->timeout =
      std::max(env::Duration(std::chrono::milliseconds(1)), tx.deadline_ - services_.clock.monotonic());
  statement_->timeout_code = tx.limit_.code;
}

// ---- starting ----

Result<StatementStart::StartVersion> ClientTransaction::Step::start_version() {
  const ClientTransaction& tx = *transaction_;
  attempted_at_ = services_.clock.monotonic();
  // BEGIN has already waited for leadership where possible. On a follower, run_write() fails and names the leader.
  return StartVersion{.freshness = tx.freshness_,
                      .may_restart = is_first(),
                      .behind = is_first() && tx.position_.index < services_.replica.applied().position.index,
                      .may_write = true,
                      .writes_in_place = true,
                      .is_large = tx.graph_->writer != nullptr && !tx.graph_->writer->is_small(),
                      .cut_off = tx.leaderless_,
                      .kept_past = &tx.graph_->past};
}

// The transaction keeps its version of the graph, but later changes of privileges and of its database take effect.
Status ClientTransaction::Step::enter_database() {
  const Status renewed = renew_setting(&transaction_->setting_);
  setting_ = transaction_->setting_;
  return renewed;
}

// The first statement may choose the transaction's database. A later one may name another database to read its present,
// and so may a statement that needs no graph.
Status ClientTransaction::Step::follow_use(const std::string& used, cypher::Effects effects) {
  ClientTransaction& tx = *transaction_;
  is_elsewhere_ = false;
  if (tx.other_database_ && effects.writes() && prepared_->mode() != cypher::QueryMode::kExplain)
    return write_beside_other_graph(*tx.other_database_);
  if (used.empty() && (!tx.is_bound_by_use_ || !effects.needs_graph())) return {};
  StatementSetting wanted = setting_;
  const replication::ReadVersion newest = services_.replica.applied();
  if (!newest.version) return unavailable_error(services_.replica);
  GRAFT_TRY(
      tx.choose_known_database(graph::GraphView(newest.version), used.empty() ? tx.extra_.database : used, &wanted));
  if (wanted.database->same_as(tx.database())) return {};
  if (is_first() && (effects.needs_graph() || !wanted.database->system)) {
    tx.bind(wanted);
    wanted.account = tx.setting_.account;
    tx.is_bound_by_use_ = true;
  } else if (effects.needs_graph()) {
    GRAFT_TRY(renew_setting(&tx.setting_));  // the name may have gone to a database that replaced this one
    if (effects.writes() || has_written() || wanted.database->is_past() || wanted.database->system) {
      return Error{ErrorCode::kSemantic,
                   fmt::format("This transaction works in the database '{}', so it cannot use '{}': begin another one. "
                               "Only a transaction that does not write can read the present of another database.",
                               tx.database().full_name(), wanted.database->full_name())};
    }
    GRAFT_TRY(check_fresh_enough(*wanted.database, tx.freshness_));
    GRAFT_TRY(read_other_database(fmt::format("'{}'", wanted.database->name())));
    is_elsewhere_ = true;
  }
  setting_ = std::move(wanted);
  return {};
}

Status ClientTransaction::Step::read_other_database(std::string graph) {
  if (has_written()) return write_beside_other_graph(graph);
  transaction_->other_database_ = std::move(graph);
  return {};
}

// The database's record comes from the newest version. In the transaction's own, older one the name in USE may have
// stood for another database or for none, or the database may still have been being copied.
Status ClientTransaction::Step::check_own_version(std::string_view used) const {
  const DatabaseChoice& chosen = *setting_.database;
  if (!is_first() && !is_elsewhere_) used = {};
  if (chosen.system || (used.empty() && chosen.number() == 0)) return {};
  const graph::GraphView& own = transaction_->graph_->present();
  const std::optional<graph::DatabaseRecord> record =
      used.empty() ? graph::database_of(own) : graph::find_database(own.unrecorded(), cypher::split_moment(used).name);
  if (!used.empty() && (!record || record->number != chosen.number())) return graph::no_such_database(used);
  return record && !chosen.record.copying ? graph::check_complete(*record) : Status();
}

PastVersions::View ClientTransaction::Step::present() const {
  if (is_elsewhere_)
    return std::make_shared<graph::GraphView>(setting_.bound(transaction_->graph_->present().version()));
  return {transaction_->graph_, &transaction_->graph_->present().everything()};
}

// A consumer of changes has nothing to lose in a handover: its transaction begins again after the wait.
void ClientTransaction::Step::release_version(StartAction wait) {
  if (wait == StartAction::kAwaitCommit) transaction_->mobility_.work().end();
}

void ClientTransaction::Step::renew_version(Freshness needed, Done done) {
  if (!is_first()) {  // it has waited for a handover, and keeps its version
    const std::optional<Error> why = transaction_->over();
    return done(why ? Status(*why) : Status());
  }
  transaction_->freshness_ = std::max(transaction_->freshness_, needed);
  transaction_->begin_again([self = self(), done = std::move(done)](const Status& status) {
    if (status.ok()) self->take_time_and_sources();
    done(status);
  });
}

bool ClientTransaction::Step::try_begin_leader_work() {
  GRAFT_CHECK(state_ == State::kStarting || state_ == State::kRunning);
  ClientTransaction& tx = *transaction_;
  if (!tx.may_write()) return true;
  const bool runs = prepared_->mode() != cypher::QueryMode::kExplain;
  const bool writes = is_keyed() || (runs && prepared_->type() != cypher::QueryType::kRead);
  if (state_ == State::kStarting &&
      !tx.mobility_.try_begin_statement(tx.database().graph_root(), runs ? prepared_->effects() : cypher::Effects(),
                                        writes))
    return false;
  state_ = State::kRunning;
  tx.writes_ |= writes;
  tx.mobility_.before_run(number(), *tx.graph_->writer);
  return true;
}

// The work that the handover awaits may need this transaction's data, so that data lapses like a silent client's.
void ClientTransaction::Step::await_leadership(Done done) {
  transaction_->set_idle(true);
  transaction_->mobility_.work().begin_later([self = self(), done = std::move(done)] {
    const replication::Replica& replica = self->services_.replica;
    self->state_ = State::kRunning;
    self->transaction_->set_idle(false);
    done(!self->is_first() || replica.leader_hint() == replica.self() ? Status() : Status(not_leader_error(replica)));
  });
}

// ---- running ----

PastVersions::View ClientTransaction::Step::view_for_read(PastVersions::View planned) {
  const Graph& graph = *transaction_->graph_;
  const bool is_unrecorded = graph.writer != nullptr && !setting_.database->is_past() && !is_elsewhere_ &&
                             !graph.writer->graph().has_changes() && prepared_->is_large_pure_read(*planned) &&
                             !graph.writer->holds_reads() &&
                             transaction_->history_->has_room_for_unrecorded(*statement_, *prepared_);
  source_ = is_unrecorded ? Source::kUnrecordedRead : Source::kRun;
  if (!is_unrecorded) return planned;
  return visible_part(std::make_shared<graph::GraphView>(planned->version().in(planned->database())), setting_);
}

Status ClientTransaction::Step::repeat_answer() {
  ClientTransaction& tx = *transaction_;
  if (!is_keyed()) return {};
  GRAFT_TRY_ASSIGN(const auto answer, tx.keyed_->first_answer(tx.graph_->writer->graph(), *statement_));
  source_ = answer ? Source::kReceipt : Source::kRun;
  if (!answer) return {};
  tx.graph_->writer->withdraw();
  result_ = std::make_shared<StatementResult>(setting_, prepared_, statement_->canceller);
  return result_->repeat(*answer);
}

Result<bool> ClientTransaction::Step::run_in_transaction(RunOn role) {
  if (source_ == Source::kReceipt || prepared_->mode() == cypher::QueryMode::kExplain || only_calls_server())
    return true;
  if (result_ == nullptr) {
    GRAFT_TRY_ASSIGN(const bool has_run, run_write(role));
    if (!has_run) return false;
  }
  if (takes_part_in_reservations()) GRAFT_TRY(claim());
  return true;
}

Result<bool> ClientTransaction::Step::run_write(RunOn role) {
  ClientTransaction& tx = *transaction_;
  if (prepared_->effects().has(cypher::Effect::kCommitsBatches)) return batches_in_transaction();
  if (tx.graph_->writer == nullptr) return not_leader_error(services_.replica);
  graph::GraphTransaction& graph = tx.graph_->writer->graph();
  if (role != RunOn::kWorker && has_unfinished_reads()) return false;
  GRAFT_TRY(finish_earlier_reads());
  graph.act_for(setting_.limits());
  GRAFT_TRY_ASSIGN(result_, runner_.contained([&] { return runner_.run({tx.graph_, &graph.view()}, &graph, role); }));
  return result_ != nullptr;
}

bool ClientTransaction::Step::has_unfinished_reads() const {
  return !transaction_->results_.empty() || transaction_->history_->has_unrecorded_reads();
}

// The earlier statements must see neither a write nor a newer version, and either needs their whole read set.
Status ClientTransaction::Step::finish_earlier_reads() {
  if (!has_unfinished_reads()) return {};
  ClientTransaction& tx = *transaction_;
  return tx.graph_->writer->read_for_earlier_statements([&]() -> Status {
    for (auto& [number, open] : tx.results_) GRAFT_TRY(open->produce_all(statement_->canceller.get()));
    return tx.history_->record_reads(tx.graph_->writer->graph(), *statement_);
  });
}

// The rows of a write take effect only with the commit, which proves leadership. For any other answer, leadership must
// be confirmed first, since the client may act on the answer and never commit.
void ClientTransaction::Step::started(Status status) {
  ClientTransaction& tx = *transaction_;
  if (auto why = tx.over()) return answer(*std::move(why));
  if (has_failed_on_stale_data(status)) {
    stale_failure_ = std::exchange(status, {});
    state_ = State::kContested;
  }
  if (status.ok() && state_ == State::kContested) return renew();
  if (status.ok()) status = stale_failure_;
  if (status.ok() && !only_calls_server()) {
    if (tx.graph_->is_outdated && tx.graph_->writer->graph().has_changes())
      return answer(replication::conflict_error());
    if (prepared_->type() != cypher::QueryType::kRead && tx.may_write() && tx.graph_->writer->graph().has_changes())
      return opened();
  }
  tx.confirm(std::move(status), [self = self()](Status outcome) { self->answer(std::move(outcome)); });
}

void ClientTransaction::Step::answer(Status status) {
  if (status.ok()) return opened();
  ClientTransaction& tx = *transaction_;
  if (status.error().code == ErrorCode::kConflict && !tx.over_ && tx.may_write()) {
    tx.graph_->writer->end_statements(replication::Ending::kConflict);
    status = tx.graph_->writer->reservation()->explain(status.error());
  }
  runner_.audit(status);
  // Destroy the result together with the graph that it reads.
  if (result_ != nullptr) tx.results_[tx.next_result_++] = std::move(result_);
  reply(status.error());
}

void ClientTransaction::Step::call_server() {
  if (auto why = transaction_->over()) return answer(*std::move(why));
  transaction_->set_idle(true);  // the handler may wait for an index whose build waits for this transaction
  run_handler([self = self()](const Status& status) {
    if (!status.ok() || self->transaction_->over()) return self->started(status);
    self->transaction_->set_idle(false);
    // A transaction that has not read anything moves on to the version that the procedure has waited for.
    self->is_first() && self->prepared_->effects().needs_graph() ? self->restart({}) : self->start();
  });
}

void ClientTransaction::Step::opened() {
  ClientTransaction& tx = *transaction_;
  GRAFT_CHECK(state_ <= State::kRunning && stale_failure_.ok());  // no stale run is answered
  if (statement_->server_calls != nullptr) statement_->server_calls->forbid_interruptions();
  result_->keep_charge(std::move(statement_->memory));
  runner_.is_audited_change() ? runner_.audit_with_commit(tx.entries_) : runner_.audit({});
  if (tx.history_ != nullptr && prepared_->mode() != cypher::QueryMode::kExplain && !only_calls_server() &&
      source_ != Source::kReceipt && !is_elsewhere_)
    tx.history_->add(statement_, *result_, took_, source_ == Source::kUnrecordedRead ? &setting_ : nullptr);
  if (is_keyed()) {
    if (tx.keyed_->wants_rows()) result_->keep_told_rows(KeyedTransaction::kKeptBytes);
    tx.keyed_->answered(result_->told(), result_->counters());
  }
  tx.results_[tx.next_result_++] = std::move(result_);
  if (!tx.may_write()) return reply(tx.last_result());
  tx.graph_->writer->end_statement();
  if (tx.mobility_.try_answer(number() - 1, *statement_, *tx.graph_->writer, tx.history_->complete()))
    return send_answer();
  tx.mobility_.work().begin_later([self = self()] { self->send_answer(); });
}

void ClientTransaction::Step::send_answer() {
  ClientTransaction& tx = *transaction_;
  if (const std::optional<Error> why = tx.over()) return reply(*why);
  tx.mobility_.answered(number() - 1, *tx.graph_->writer);
  tx.set_idle(true);
  reply(tx.last_result());
}

void ClientTransaction::Step::reply(Result<int64_t> result) {
  GRAFT_CHECK(state_ != State::kAnswered && transaction_->state_ == ClientTransaction::State::kStatement);
  state_ = State::kAnswered;
  transaction_->state_ = ClientTransaction::State::kIdle;
  done_(std::move(result));
}

// ---- reservations ----

bool ClientTransaction::Step::takes_part_in_reservations() const {
  return transaction_->may_write() && !transaction_->graph_->writer->outlived_term() &&
         !transaction_->other_database_ && prepared_->mode() != cypher::QueryMode::kExplain && !only_calls_server();
}

bool ClientTransaction::Step::before_run(RunOn role) {
  ClientTransaction& tx = *transaction_;
  if (!try_begin_leader_work()) return false;
  if (!takes_part_in_reservations()) return true;
  replication::ForkTransaction& writer = *tx.graph_->writer;
  if (tx.commit_canceller_ == nullptr) {
    tx.commit_canceller_ = std::make_shared<Canceller>();
    writer.requester = requester_of(tx.setting_, *statement_, tx.commit_canceller_, tx.limit_);
    writer.requester.on_holding_changed = tx.holding_observer();
  }
  writer.begin_statement(tag_of(tx.setting_, *statement_, prepared_, number() + 1));
  if (role == RunOn::kWorker && !tx.writes_ && !tx.graph_->confirmed && tx.graph_->confirmation == nullptr)
    tx.graph_->confirmation = ReadConfirmation::request(services_.replica, writer);
  return true;
}

Status ClientTransaction::Step::claim() {
  const ClientTransaction& tx = *transaction_;
  replication::ForkTransaction& writer = *tx.graph_->writer;
  // Only data that has been read can be reserved. A large result streams all the same, unless that has led to a retry.
  if (writer.holds_reads() && !result_->done() && prepared_->type() == cypher::QueryType::kRead) {
    const bool is_retry = writer.reservation()->retry() != replication::Attempt::Match::kNone;
    GRAFT_TRY(is_retry ? result_->produce_all() : result_->produce(SIZE_MAX, kBytesReservedAhead));
  }
  took_ = services_.clock.monotonic() - attempted_at_;
  // Other transactions that held the same data are arriving too, and none of them goes on before all have arrived.
  note_claim(writer.claim(!tx.mobility_.is_arriving()));
  return {};
}

void ClientTransaction::Step::note_claim(Claim claim) {
  state_ = claim == Claim::kFirm ? State::kRunning : State::kContested;
}

// A transaction that has waited for a lock expects its checks to see the work of the former holder.
bool ClientTransaction::Step::has_failed_on_stale_data(const Status& status) const {
  using enum ErrorCode;
  constexpr std::array kCausedByData{kConstraintViolation, kProcedureCallFailed, kArithmetic, kType, kArgument};
  return !status.ok() && std::ranges::count(kCausedByData, status.error().code) != 0 && stale_failure_.ok() &&
         state_ == State::kRunning && transaction_->may_write() && transaction_->graph_->writer->has_read_stale_data();
}

// Other transactions are changing data that the statement used, and none of its output has been sent yet.
void ClientTransaction::Step::renew() {
  using Writer = std::unique_ptr<replication::ForkTransaction>;
  GRAFT_CHECK(state_ == State::kContested && transaction_->may_write());
  GRAFT_CHECK(!transaction_->results_.contains(transaction_->next_result_));  // the client cannot fetch this run's rows
  transaction_->state_ = ClientTransaction::State::kAwaitingRenewal;
  auto renewed = [self = self()](Result<Writer> fresh) {
    ClientTransaction& tx = *self->transaction_;
    tx.state_ = ClientTransaction::State::kStatement;
    Status status = fresh.ok() ? renew_setting(&tx.setting_) : Status(fresh.error());
    // A dropped database would read as empty in the new version.
    if (status.ok()) status = graph::check_online(tx.database().record);
    if (!status.ok() || tx.over()) return self->started(status);
    self->renewed_ = std::move(fresh).value();
    self->state_ = State::kRenewed;
    if (const auto action = self->resume(RunOn::kIo)) return self->proceed(*action);
    self->flow_.on_runner(
        self->setting_.tenant(), self->statement_->canceller,
        [self] { return self->resume(RunOn::kWorker).value_or(StartAction::kRun); },
        [self](const Result<StartAction>& action) { self->proceed(action); });
  };
  services_.replica.renew(*transaction_->graph_->writer,
                          flow_.callback<Writer>(RequestFlow::Wait::kVersion, std::move(renewed)));
}

// Claims the run again. If the run is stale, the transaction moves to the newest version, where the statement runs once
// more. Returns nullopt only on the io role, if the work needs a worker.
std::optional<Result<StartAction>> ClientTransaction::Step::resume(RunOn role) {
  ClientTransaction& tx = *transaction_;
  GRAFT_CHECK(state_ == State::kRenewed);
  replication::ForkTransaction& old = *tx.graph_->writer;
  const bool is_brief = old.is_small() && old.graph().replay_cost() <= replication::kSmallWriteCost &&
                        !has_unfinished_reads() && prepared_->running_time().is_short();
  if (role == RunOn::kIo && !is_brief) return std::nullopt;
  if (const Claim claim = old.claim(); claim != Claim::kStale) {
    renewed_ = nullptr;
    note_claim(claim);
    return StartAction::kRun;
  }
  if (const Status finished = finish_earlier_reads(); !finished.ok()) return finished.error();
  GRAFT_CHECK(!tx.history_->has_unrecorded_reads());  // a refresh validates all earlier reads
  Remedy remedy = reruns_.choose({.can_refresh = true});
  if (remedy != Remedy::kRefresh || !renewed_->refresh(old)) {
    if (role == RunOn::kIo) return std::nullopt;
    remedy = reruns_.choose({.can_repeat = tx.history_->complete()});
    if (remedy == Remedy::kRepeat && !renewed_->repeat(old, *tx.history_)) remedy = Remedy::kGiveUp;
  }
  state_ = State::kRunning;
  auto graph = std::make_shared<Graph>();
  graph->writer = std::move(renewed_);
  if (remedy == Remedy::kGiveUp) {
    old.withdraw();
    old.end_statement();
    tx.graph_->is_outdated = !reruns_.is_exhausted();  // otherwise the commit decides
    return StartAction::kRun;
  }
  reruns_.count_rerun();
  stale_failure_ = {};
  result_ = nullptr;
  tx.position_ = graph->writer->read_position();
  tx.graph_ = std::move(graph);
  return attempt(role);
}

}  // namespace graft::server
