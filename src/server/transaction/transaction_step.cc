#include "server/transaction/transaction_step.h"

#include <algorithm>

#include <fmt/format.h>

#include "replication/commit/commit_errors.h"
#include "replication/commit/write_limits.h"
#include "server/statement/refusals.h"
#include "server/statement/requester.h"

namespace graft::server {
namespace {

using replication::Claim;

// Only the rows that have been produced are reserved, so a read that reserves runs this far ahead of its client.
constexpr size_t kRowsReservedAhead = 10'000, kBytesReservedAhead = size_t{1} << 20;

Error batches_in_transaction() {
  return {ErrorCode::kTransactionStartFailed,
          "A query with 'CALL { ... } IN TRANSACTIONS' can only be executed in an implicit transaction, but tried to "
          "execute in an explicit transaction."};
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
  const ClientTransaction& tx = *transaction_;
  if (tx.history_ != nullptr && statement_->server_calls == nullptr)
    statement_->sources = std::make_shared<StatementSources>(services_.clock, services_.random);
  if (tx.limit_.time == env::Duration(0)) return;
  statement_->timeout =
      std::max(env::Duration(std::chrono::milliseconds(1)), tx.deadline_ - services_.clock.monotonic());
  statement_->timeout_code = tx.limit_.code;
}

// ---- starting ----

Result<StatementStart::Footing> ClientTransaction::Step::footing() {
  const ClientTransaction& tx = *transaction_;
  attempted_at_ = services_.clock.monotonic();
  // BEGIN has already waited for leadership where possible. On a follower, run_write() fails and names the leader.
  return Footing{.freshness = tx.linearizable_ ? Freshness::kLinearizable : Freshness::kBookmarks,
                 .may_restart = is_first(),
                 .behind = is_first() && tx.position_.index < services_.replica.applied().position.index,
                 .may_write = true,
                 .writes_in_place = true,
                 .is_large = tx.graph_->writer != nullptr && !tx.graph_->writer->is_small(),
                 .cut_off = tx.leaderless_};
}

// The transaction keeps its version of the graph, but later changes of privileges and of its database take effect.
Status ClientTransaction::Step::enter_database() {
  const Status renewed = renew_setting(&transaction_->setting_);
  setting_ = transaction_->setting_;
  return renewed;
}

// The first statement may choose the transaction's database. A statement that needs no graph may name any database.
Status ClientTransaction::Step::follow_use(const std::string& used, cypher::Effects effects) {
  ClientTransaction& tx = *transaction_;
  if (used.empty() && (!tx.used_ || !effects.needs_graph())) return {};
  StatementSetting wanted = setting_;
  const replication::ReadVersion newest = services_.replica.applied();
  if (!newest.version) return unavailable_error(services_.replica);
  GRAFT_TRY(
      tx.choose_known_database(graph::GraphView(newest.version), used.empty() ? tx.extra_.database : used, &wanted));
  if (wanted.database->same_as(tx.database())) return {};
  if (is_first() && (effects.needs_graph() || !wanted.database->system)) {
    tx.bind(wanted);
    wanted.account = tx.setting_.account;
    tx.used_ = true;
  } else if (effects.needs_graph()) {
    GRAFT_TRY(renew_setting(&tx.setting_));  // the name may have gone to a database that replaced this one
    return Error{ErrorCode::kSemantic,
                 fmt::format("This transaction works in the database '{}', so it cannot use '{}': begin another one.",
                             tx.database().full_name(), wanted.database->full_name())};
  }
  setting_ = std::move(wanted);
  return {};
}

// The database's record comes from the newest version. In the transaction's own, older one the name in USE may have
// stood for another database or for none, or the database may still have been being copied.
Status ClientTransaction::Step::check_own_version(std::string_view used) const {
  const DatabaseChoice& chosen = *setting_.database;
  if (!is_first()) used = {};
  if (chosen.system || (used.empty() && chosen.number() == 0)) return {};
  const graph::GraphView& own = transaction_->graph_->present();
  const std::optional<graph::DatabaseRecord> record =
      used.empty() ? graph::database_of(own) : graph::find_database(own.unrecorded(), cypher::split_moment(used).name);
  if (!used.empty() && (!record || record->number != chosen.number())) return graph::no_such_database(used);
  return record && !chosen.record.copying ? graph::check_complete(*record) : Status();
}

PastVersions::View ClientTransaction::Step::present() const {
  return {transaction_->graph_, &transaction_->graph_->present().everything()};
}

// All statements of the transaction read the same past.
Result<PastVersions::View> ClientTransaction::Step::past() {
  PastVersions::View& kept = transaction_->graph_->past;
  if (kept == nullptr) {
    GRAFT_TRY_ASSIGN(kept, StatementStart::past());
  }
  return kept;
}

// A consumer of changes has nothing to lose in a handover: its transaction begins again after the wait.
void ClientTransaction::Step::release_version(StartAction wait) {
  if (wait == StartAction::kAwaitCommit) transaction_->leader_work_.end();
}

void ClientTransaction::Step::renew_version(Freshness needed, Done done) {
  transaction_->linearizable_ |= needed == Freshness::kLinearizable;
  transaction_->begin_again([self = shared_from_this(), done = std::move(done)](const Status& status) {
    if (status.ok()) self->take_time_and_sources();
    done(status);
  });
}

// Only the first statement can wait for a handover, since the transaction can then still move to the next leader.
bool ClientTransaction::Step::try_begin_leader_work() {
  using enum replication::WorkLength;
  ClientTransaction& tx = *transaction_;
  if (!tx.may_write()) return true;
  const bool writes =
      is_keyed() || (prepared_->type() != cypher::QueryType::kRead && prepared_->mode() != cypher::QueryMode::kExplain);
  const uint64_t kind = (prepared_->fingerprint() + 2 * uint64_t{tx.database().number()}) | 1;
  if (is_first() && !tx.leader_work_.try_begin({writes ? kLong : kReadOnly, kind})) return false;
  if (writes && !std::exchange(tx.writes_, true) && !is_first()) tx.leader_work_.note_write();
  return true;
}

void ClientTransaction::Step::await_leadership(Done done) {
  transaction_->leader_work_.begin_later([self = shared_from_this(), done = std::move(done)] {
    const replication::Replica& replica = self->services_.replica;
    done(replica.leader_hint() == replica.self() ? Status() : Status(not_leader_error(replica)));
  });
}

// ---- running ----

PastVersions::View ClientTransaction::Step::view_for_read(PastVersions::View planned) {
  const Graph& graph = *transaction_->graph_;
  unrecorded_ = graph.writer != nullptr && !setting_.database->is_past() && !graph.writer->graph().has_changes() &&
                prepared_->is_large_pure_read(*planned) && graph.unrecorded.has_room_for(*statement_, *prepared_) &&
                !graph.writer->reserves_reads();
  if (!unrecorded_) return planned;
  return visible_part(std::make_shared<graph::GraphView>(planned->version().in(planned->database())), setting_);
}

Status ClientTransaction::Step::repeat_answer() {
  ClientTransaction& tx = *transaction_;
  if (!is_keyed()) return {};
  GRAFT_TRY_ASSIGN(const auto answer, tx.keyed_->first_answer(tx.graph_->writer->graph(), *statement_));
  repeated_ = answer.has_value();
  if (!answer) return {};
  unrecorded_ = false;
  tx.graph_->writer->withdraw();
  result_ = std::make_shared<StatementResult>(setting_, prepared_, statement_->canceller);
  return result_->repeat(*answer);
}

Result<bool> ClientTransaction::Step::run_in_transaction(RunOn role) {
  if (repeated_ || prepared_->mode() == cypher::QueryMode::kExplain || only_calls_server()) return true;
  if (std::exchange(may_recall_, false) && can_run_again() && transaction_->graph_->writer->reserve_as_remembered()) {
    result_ = nullptr;
    claim_ = Claim::kStale;
    return true;
  }
  if (result_ == nullptr) {
    result_ = std::make_shared<StatementResult>(setting_, prepared_, statement_->canceller);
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
  if (role != RunOn::kWorker)
    return tx.results_.empty() && tx.graph_->unrecorded.empty() ? result_->try_write_briefly(*statement_, graph)
                                                                : false;
  // Open results must not see this write.
  for (auto& [number, open] : tx.results_) GRAFT_TRY(open->produce_all(statement_->canceller.get()));
  GRAFT_TRY(tx.graph_->unrecorded.record(graph, *statement_));
  Status written;
  graph.try_or_roll_back([&] {
    written = result_->run_write(*statement_, graph);
    return pending_call() == nullptr;
  });
  GRAFT_TRY(std::move(written));
  return true;
}

// The rows of a write take effect only with the commit, which proves leadership. For any other answer, leadership must
// be confirmed first, since the client may act on the answer and never commit.
void ClientTransaction::Step::started(Status status) {
  ClientTransaction& tx = *transaction_;
  if (auto why = tx.over()) return answer(*std::move(why));
  if (status.ok() && !only_calls_server()) {
    if (claim_ == Claim::kBlocked || (claim_ == Claim::kStale && can_run_again())) return renew();
    if (claim_ == Claim::kStale) tx.graph_->writer->withdraw();  // the commit decides
    if (tx.is_outdated_ && tx.graph_->writer->graph().has_changes()) {
      tx.graph_->writer->end_statements(replication::ExplicitTransaction::Ending::kConflict);
      return answer(replication::conflict_error());
    }
    if (prepared_->type() != cypher::QueryType::kRead && tx.may_write() && tx.graph_->writer->graph().has_changes())
      return opened();
  }
  tx.confirm(std::move(status), [self = shared_from_this()](Status outcome) { self->answer(std::move(outcome)); });
}

void ClientTransaction::Step::answer(Status status) {
  if (status.ok()) return opened();
  runner_.audit(status);
  ClientTransaction& tx = *transaction_;
  // Destroy the result together with the graph that it reads.
  if (result_ != nullptr) tx.results_[tx.next_result_++] = std::move(result_);
  done_(status.error());
}

void ClientTransaction::Step::call_server() {
  if (auto why = transaction_->over()) return answer(*std::move(why));
  transaction_->set_idle(true);  // the handler may wait for an index whose build waits for this transaction
  run_handler([self = shared_from_this()](const Status& status) {
    if (!status.ok() || self->transaction_->over()) return self->started(status);
    self->transaction_->set_idle(false);
    // A transaction that has not read anything moves on to the version that the procedure has waited for.
    self->is_first() && self->prepared_->effects().needs_graph() ? self->restart({}) : self->start();
  });
}

void ClientTransaction::Step::opened() {
  ClientTransaction& tx = *transaction_;
  const int64_t number = tx.next_result_++;
  if (statement_->server_calls != nullptr) statement_->server_calls->forbid_interruptions();
  result_->keep_charge(std::move(statement_->memory));
  runner_.is_audited_change() ? runner_.audit_with_commit(tx.entries_) : runner_.audit({});
  if (tx.history_ != nullptr && prepared_->mode() != cypher::QueryMode::kExplain && !only_calls_server() && !repeated_)
    tx.history_->add(statement_, *result_, took_);
  if (is_keyed()) {
    if (tx.keyed_->wants_rows()) result_->keep_told_rows(KeyedTransaction::kKeptBytes);
    tx.keyed_->answered(result_->told(), result_->counters());
  }
  if (unrecorded_) tx.graph_->unrecorded.add(setting_, statement_, *result_);
  tx.results_[number] = std::move(result_);
  tx.set_idle(true);
  done_(number);
}

// ---- reservations ----

bool ClientTransaction::Step::takes_part_in_reservations() const {
  return transaction_->may_write() && !transaction_->graph_->writer->outlived_term() &&
         prepared_->mode() != cypher::QueryMode::kExplain && !only_calls_server();
}

bool ClientTransaction::Step::before_run(RunOn role) {
  ClientTransaction& tx = *transaction_;
  if (!try_begin_leader_work()) return false;
  if (!takes_part_in_reservations()) {
    may_recall_ = false;  // the transaction may have begun again, after this member has handed over its leadership
    return true;
  }
  replication::ExplicitTransaction& writer = *tx.graph_->writer;
  if (tx.commit_canceller_ == nullptr) {
    tx.commit_canceller_ = std::make_shared<Canceller>();
    writer.requester = requester_of(tx.setting_, *statement_, tx.commit_canceller_, tx.limit_);
    if (statement_->memory == nullptr) writer.requester.parameters = digest_of(*statement_);  // slow to hash if large
    may_recall_ = true;
  }
  writer.begin_statement(tag_of(tx.setting_, *statement_, prepared_, static_cast<uint64_t>(tx.next_result_) + 1));
  if (role == RunOn::kWorker && !tx.writes_ && !tx.graph_->confirmed && tx.graph_->confirmation == nullptr)
    tx.graph_->confirmation = ReadConfirmation::request(services_.replica, writer);
  return true;
}

Status ClientTransaction::Step::claim() {
  const ClientTransaction& tx = *transaction_;
  replication::ExplicitTransaction& writer = *tx.graph_->writer;
  const bool reads_ahead = !result_->done() && prepared_->type() == cypher::QueryType::kRead && writer.reserves_reads();
  if (reads_ahead) GRAFT_TRY(result_->produce(kRowsReservedAhead, kBytesReservedAhead));
  took_ = services_.clock.monotonic() - attempted_at_;
  is_repeatable_ =
      tx.results_.empty() && (!reads_ahead || result_->done()) && tx.history_->has_ample_room(*statement_, took_);
  claim_ = writer.claim(is_repeatable_);
  return {};
}

// No open result may be reading the transaction's current version.
bool ClientTransaction::Step::can_run_again() const {
  return reruns_ < replication::kMaxWorkerRuns && transaction_->results_.empty() && transaction_->history_->complete();
}

// Other transactions are changing data that the statement used, and none of its output has been sent yet. The
// transaction waits for them under a reservation, and continues on the newest version, provided its earlier replies
// still hold there.
void ClientTransaction::Step::renew() {
  using Writer = std::unique_ptr<replication::ExplicitTransaction>;
  transaction_->awaits_renewal_ = true;
  auto renewed = [self = shared_from_this()](Result<Writer> fresh) {
    ClientTransaction& tx = *self->transaction_;
    tx.awaits_renewal_ = false;
    Status status = fresh.ok() ? renew_setting(&tx.setting_) : Status(fresh.error());
    // A dropped database would read as empty in the new version.
    if (status.ok()) status = graph::check_online(tx.database().record);
    if (!status.ok() || tx.over()) return self->started(status);
    self->flow_.on_runner(
        self->setting_.tenant(), self->statement_->canceller,
        [self, writer = std::move(fresh).value()]() mutable { return self->run_renewed(std::move(writer)); },
        [self](const Result<StartAction>& action) { self->proceed(action); });
  };
  services_.replica.renew(*transaction_->graph_->writer,
                          flow_.callback<Writer>(RequestFlow::Wait::kVersion, std::move(renewed)));
}

// On a worker.
Result<StartAction> ClientTransaction::Step::run_renewed(std::unique_ptr<replication::ExplicitTransaction> writer) {
  ClientTransaction& tx = *transaction_;
  if (claim_ == Claim::kBlocked) {
    claim_ = tx.graph_->writer->claim(is_repeatable_);
    // Do not rerun here if the run is still valid, or after a second conflict: the wider reservation needs a new wait.
    if (claim_ != Claim::kStale || reruns_ > 0 || !can_run_again()) return StartAction::kRun;
  }
  if (result_ != nullptr) ++reruns_;
  writer->requester = tx.graph_->writer->requester;
  writer->graph().repeat_ids(tx.graph_->writer->graph().given_ids());  // the client may have seen these ids
  if (const auto repeated = tx.history_->run(writer->graph(), TransactionHistory::Budget::kWorker); !repeated.ok()) {
    GRAFT_CHECK(result_ != nullptr);        // a null result_ means the first statement, which has no history to repeat
    reruns_ = replication::kMaxWorkerRuns;  // give up renewing, and continue on the old version
    tx.is_outdated_ = true;
    return StartAction::kRun;
  }
  claim_ = Claim::kFirm;
  auto graph = std::make_shared<Graph>();
  graph->writer = std::move(writer);
  tx.position_ = graph->writer->read_position();
  result_ = nullptr;
  tx.graph_ = std::move(graph);
  return attempt(RunOn::kWorker);
}

}  // namespace graft::server
