#include "server/transaction/client_transaction.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/statement/admission.h"
#include "server/statement/change_wait.h"
#include "server/statement/index_wait.h"
#include "server/statement/refusals.h"
#include "server/statement/server_call.h"

namespace graft::server {
namespace {

constexpr int kMaxRenewals = 3;  // of one statement
constexpr size_t kMaxOpenResults = 10'000, kUnchargedResults = 4;
// Time limit for a non-leader to begin a transaction that may write. Its disk may hang, and the client should soon try
// another member.
constexpr env::Duration kFollowerTime = std::chrono::seconds(2);

Error leadership_lost() {
  return {ErrorCode::kLeadershipLost,
          "The leader has changed since the transaction began, and it was rolled back. Try again."};
}

Error with_advice_for_long(Error error) {
  if (error.code != ErrorCode::kConflict) return error;
  error.message +=
      ". If that keeps happening, run its long statements in auto-commit transactions, or split them with CALL { ... } "
      "IN TRANSACTIONS.";
  return error;
}

Error too_many_results() {
  return {ErrorCode::kQueryMemory, "The transaction has " + std::to_string(kMaxOpenResults) +
                                       " open results, which is the limit: consume them before the next query."};
}

Error batches_in_transaction() {
  return {ErrorCode::kTransactionStartFailed,
          "A query with 'CALL { ... } IN TRANSACTIONS' can only be executed in an implicit transaction, but tried to "
          "execute in an explicit transaction."};
}

// A transaction takes its database's record from the newest version. Fails if in its own, older version the name in
// USE (may be empty) stood for another database or for none, or the database was still being copied.
Status check_in_own_version(const graph::GraphView& own, const DatabaseChoice& chosen, std::string_view used) {
  if (chosen.system || (used.empty() && chosen.number() == 0)) return {};
  const std::optional<graph::DatabaseRecord> record =
      used.empty() ? graph::database_of(own) : graph::find_database(own.unrecorded(), cypher::split_moment(used).name);
  if (!used.empty() && (!record || record->number != chosen.number())) return graph::no_such_database(used);
  return record && !chosen.record.copying ? graph::check_complete(*record) : Status();
}

// A member without a leader cannot know that a database does not exist: it may have missed its creation.
Status choose_known_database(const graph::GraphView& newest, std::string_view name,
                             const std::optional<Error>& leaderless, StatementSetting* setting) {
  const Status chosen = choose_database(newest, name, setting);
  return !chosen.ok() && leaderless && may_be_new(name) ? Status(*leaderless) : chosen;
}

}  // namespace

ClientTransaction::ClientTransaction(RequestFlow& flow, StatementSetting setting, TransactionExtra extra)
    : flow_(flow),
      setting_(std::move(setting)),
      services_(*setting_.services),
      extra_(std::move(extra)),
      limit_(server::time_limit(extra_.timeout, services_.limits.transaction_timeout)),
      linearizable_(extra_.mode == AccessMode::kWrite || extra_.database.find('@') != std::string::npos),
      changes_(services_.limits.memory_pool),
      entries_(services_.audit) {}

// ---- BEGIN ----

void ClientTransaction::begin(Begun done) {
  begun_ = std::move(done);
  if (extra_.mode == AccessMode::kRead) return begin_read(linearizable_);
  if (services_.replica.leader_hint() != 0) return begin_write();
  auto known = [self = shared_from_this()](const Status& status) {
    status.ok() ? self->begin_write() : self->begin_without_leader(status.error());
  };
  services_.replica.wait_for_leader(kLeaderWait, flow_.callback<void>(RequestFlow::Wait::kVersion, std::move(known)));
}

void ClientTransaction::begin_write() {
  using Writer = std::unique_ptr<replication::ExplicitTransaction>;
  auto then = [self = shared_from_this()](Result<Writer> writer) {
    if (!writer.ok() && writer.error().code == ErrorCode::kNotLeader) return self->begin_read(true);
    if (!writer.ok()) return self->begun_(writer.error());
    auto graph = std::make_shared<Graph>();
    graph->writer = std::move(writer).value();
    replication::Position position = graph->writer->read_position();
    self->begun(std::move(graph), std::move(position));
  };
  services_.replica.begin(extra_.bookmarks, flow_.callback<Writer>(RequestFlow::Wait::kVersion, std::move(then)));
}

void ClientTransaction::begin_read(bool linearizable) {
  replication::ReadRequest request = read_request(extra_, linearizable);
  if (extra_.mode == AccessMode::kWrite) request.timeout = std::min(request.timeout, kFollowerTime);
  auto then = [self = shared_from_this()](Result<replication::ReadVersion> version) {
    if (!version.ok()) return self->begun_(version.error());
    auto graph = std::make_shared<Graph>();
    graph->reader = std::make_shared<graph::GraphView>(version->version);
    self->begun(std::move(graph), version->position);
  };
  services_.replica.read(std::move(request),
                         flow_.callback<replication::ReadVersion>(RequestFlow::Wait::kVersion, std::move(then)));
}

// Lets an administrator find out why there is no leader: drivers send such queries inside transactions.
void ClientTransaction::begin_without_leader(const Error& reason) {
  const replication::ReadVersion applied = services_.replica.applied();
  if (!applied.version) return begun_(reason);
  leaderless_ = reason;
  auto graph = std::make_shared<Graph>();
  graph->reader = std::make_shared<graph::GraphView>(applied.version);
  begun(std::move(graph), applied.position);
}

void ClientTransaction::begun(std::shared_ptr<Graph> graph, replication::Position position) {
  graph_ = std::move(graph);
  position_ = std::move(position);
  deadline_ = services_.clock.monotonic() + limit_.time;
  StatementSetting setting = setting_;
  const Status chosen = choose_known_database(graph_->present().unrecorded(), extra_.database, leaderless_, &setting);
  // A user without access to the home or default database is refused at the first statement.
  const bool later = !chosen.ok() && setting.database != setting_.database && !may_be_new(extra_.database);
  if (!chosen.ok() && !later) return begun_(chosen.error());
  bind(setting);
  std::exchange(begun_, nullptr)(shared_from_this());  // which may begin again
}

// Begins anew in the setting's database, on the same version.
void ClientTransaction::bind(const StatementSetting& setting) {
  setting_ = setting;
  graph_->past = nullptr;
  if (graph_->writer != nullptr) {
    graph_->writer->use(database().number());
    history_ = std::make_shared<TransactionHistory>(setting_);
  } else if (graph_->reader->database() != database().number()) {
    graph_->reader = std::make_shared<graph::GraphView>(setting_.bound(graph_->reader->version()));
  }
}

// The first statement may choose the database. True: it has, and must be planned again.
Result<bool> ClientTransaction::follow_use(const Statement& statement, const cypher::PreparedQuery& query) {
  GRAFT_TRY_ASSIGN(const std::string used, query.used_database(statement.parameters));
  if (used.empty() && !used_) return false;
  StatementSetting wanted = setting_;
  const replication::ReadVersion newest = services_.replica.applied();
  if (!newest.version) return unavailable_error(services_.replica);
  GRAFT_TRY(choose_known_database(graph::GraphView(newest.version), used.empty() ? extra_.database : used, leaderless_,
                                  &wanted));
  if (wanted.database->same_as(database()) || !query.needs_graph()) return false;
  if (next_result_ != 0) {
    GRAFT_TRY(renew_setting());  // the name may have gone to a database that replaced this one
    return Error{ErrorCode::kSemantic,
                 fmt::format("This transaction works in the database '{}', so it cannot use '{}': begin another one.",
                             database().full_name(), wanted.database->full_name())};
  }
  bind(wanted);
  used_ = true;
  return true;
}

// ---- statements ----

// The transaction keeps its version of the graph, but later changes of privileges and of its database take effect.
Status ClientTransaction::renew_setting() {
  const replication::ReadVersion newest = services_.replica.applied();
  if (!newest.version) return unavailable_error(services_.replica);
  const graph::GraphView view(newest.version);
  GRAFT_TRY(renew_database(view, &setting_));
  return renew_rights(view, &setting_);
}

// The graph as visible to the user. The view keeps the graph alive.
std::shared_ptr<const graph::GraphView> ClientTransaction::seen() const {
  return visible_part(
      graph_->past != nullptr ? graph_->past : PastVersions::View(graph_, &graph_->present().everything()), setting_);
}

void ClientTransaction::run(std::shared_ptr<Statement> statement, std::function<void(Result<int64_t>)> done) {
  if (Status allowed = renew_setting(); !allowed.ok()) return done(allowed.error());
  entry_ = statement->entry;
  if (results_.size() >= kMaxOpenResults) return done(too_many_results());
  if (history_ != nullptr) statement->sources = std::make_shared<StatementSources>(services_.clock, services_.random);
  if (limit_.time > env::Duration(0)) {
    statement->timeout = std::max(env::Duration(std::chrono::milliseconds(1)), deadline_ - services_.clock.monotonic());
    statement->timeout_code = limit_.code;
  }
  const std::shared_ptr<ClientTransaction> self = shared_from_this();  // the client's callback may release it
  if (hold_for_indexes(statement, done)) return;
  auto step = std::make_shared<Step>();
  step->statement = std::move(statement);
  step->done = std::move(done);
  step->changes_before = changes_.bytes();
  const Result<bool> here = run_step(*step, RunOn::kIo);
  if (!here.ok()) return ran(std::move(step), here.error());
  if (*here) return ran(std::move(step), {});
  flow_.on_worker(
      step->statement->canceller, [self, step] { return self->run_step(*step, RunOn::kWorker); },
      [self, step](const Result<bool>& result) { self->ran(step, result.ok() ? Status() : result.error()); });
}

// Until it has read something, a transaction can begin again on a version in which the indexes are online. True: the
// statement runs later.
bool ClientTransaction::hold_for_indexes(const std::shared_ptr<Statement>& statement,
                                         const std::function<void(Result<int64_t>)>& done) {
  if (held_ || next_result_ != 0 || leaderless_ || !may_search_text(*statement)) return false;
  auto then = [self = shared_from_this(), statement, done](const Status& status) {
    self->begin_again(statement, done, status);
  };
  held_ = await_searched_indexes(flow_, services_, setting_.bound(services_.replica.applied().version), statement.get(),
                                 std::move(then));
  return held_;
}

// Runs the first statement on a new version, unless the wait before this has failed.
void ClientTransaction::begin_again(std::shared_ptr<Statement> statement, std::function<void(Result<int64_t>)> done,
                                    const Status& waited) {
  if (auto why = over()) return done(*why);
  if (!waited.ok()) return done(waited.error());
  history_ = nullptr;
  begin([statement = std::move(statement), done = std::move(done),
         deadline = deadline_](const Result<std::shared_ptr<ClientTransaction>>& begun) {
    if (!begun.ok()) return done(begun.error());
    ClientTransaction& transaction = **begun;
    if (auto why = transaction.over()) return done(*why);
    transaction.deadline_ = deadline;
    transaction.run(statement, done);
  });
}

// False: it needs a worker.
Result<bool> ClientTransaction::run_step(Step& step, RunOn role) {
  Statement& statement = *step.statement;
  const bool first = next_result_ == 0;
  if (database().is_past() && graph_->past == nullptr && linearizable_ && !leaderless_) {
    if (role == RunOn::kIo) return false;
    GRAFT_TRY(graph::check_online(database().record));
    GRAFT_TRY_ASSIGN(graph_->past,
                     services_.past->at(setting_, statement, setting_.bound(graph_->present().version())));
  }
  const std::shared_ptr<const graph::GraphView> view = seen();
  const env::Duration begun = services_.clock.monotonic();
  GRAFT_TRY_ASSIGN(const Prepared prepared, prepare(setting_, statement, *view, role));
  const bool reads = prepared != nullptr && prepared->type() == cypher::QueryType::kRead;
  if (role == RunOn::kIo && !reads) return false;
  GRAFT_TRY_ASSIGN(const bool moved, follow_use(statement, *prepared));
  if (moved) return run_step(step, role);
  step.behind = first && !linearizable_ && (database().is_past() || prepared->reads_changes());
  if (!step.behind && prepared->needs_graph() && !leaderless_) {
    GRAFT_TRY_ASSIGN(const std::string used, prepared->used_database(statement.parameters));
    const Status fits = check_in_own_version(graph_->present(), database(), first ? used : "");
    if (!first) GRAFT_TRY(fits);
    step.behind = !fits.ok() && position_.index < services_.replica.applied().position.index;
  }
  if (step.behind) return true;
  if (first && reads && prepared->reads_changes() && !database().is_past()) {
    if (statement.change_wait == nullptr) statement.change_wait = std::make_shared<cypher::ChangeWait>();
    statement.change_wait->seen.reset();
  }
  std::optional<cypher::ServerCall> call;
  if (leaderless_ && !prepared->asks_server()) return Error(*leaderless_);
  step.result = std::make_shared<StatementResult>(setting_, prepared, statement.canceller);
  GRAFT_TRY(admit(setting_, statement, *prepared, *view, &call));
  if (prepared->mode() == cypher::QueryMode::kExplain) {
    step.result->explain();
    return true;
  }
  if (call) GRAFT_TRY(run_call(step, *call));
  if (step.call) return true;
  if (reads) {
    GRAFT_TRY_ASSIGN(step.result, StatementResult::read(setting_, statement, prepared, view, role));
    if (step.result == nullptr) return false;
  } else {
    GRAFT_TRY(run_write(step));
  }
  if (results_.size() >= kUnchargedResults) GRAFT_TRY(step.result->rows().charge_all());
  step.took = services_.clock.monotonic() - begun;
  step.in_turn = graph_->writer == nullptr || graph_->writer->take_turn(statement.text, step.result->had_rows());
  return true;
}

// Notes a call for its handler. A bulk change runs as an ordinary write.
Status ClientTransaction::run_call(Step& step, const cypher::ServerCall& server_call) {
  if (const ServerCallHandler* handler = handler_of(server_call); handler != nullptr && handler->in_transactions) {
    step.call = server_call;
    return check_no_null_argument(server_call);
  }
  if (server_call.bulk_change != nullptr) return {};
  return Error{ErrorCode::kProcedureCallFailed,
               "This procedure cannot be called inside an explicit transaction: call it on its own."};
}

Status ClientTransaction::run_write(Step& step) {
  if (step.result->prepared()->needs_autocommit()) return batches_in_transaction();
  if (extra_.mode == AccessMode::kRead) return write_in_read_mode();
  if (graph_->writer == nullptr) return not_leader_error(services_.replica);
  // Open results must not see this write.
  for (auto& [number, open] : results_) GRAFT_TRY(open->produce_all(step.statement->canceller.get()));
  return step.result->run_write(*step.statement, graph_->writer->graph(), &changes_);
}

void ClientTransaction::ran(std::shared_ptr<Step> step, const Status& status) {
  if (step->behind) {
    linearizable_ = true;
    return begin_again(step->statement, step->done, status);
  }
  if (!status.ok() && wants_commit(*step->statement) && !over()) {
    return await_commit(flow_, setting_, step->statement->change_wait,
                        [self = shared_from_this(), step](const Status& waited) {
                          self->begin_again(step->statement, step->done, waited);
                        });
  }
  if (auto why = over(); why || !status.ok()) {
    record(*step, why ? Status(*why) : status);
    if (step->result != nullptr) results_[next_result_++] = std::move(step->result);  // ends with what it reads
    return step->done(why ? *why : status.error());
  }
  if (step->call) return run_handler(step, *step->call);
  if (!step->in_turn && can_renew(*step)) return renew(std::move(step));
  opened(*step);
}

void ClientTransaction::opened(const Step& step) {
  const int64_t number = next_result_++;
  results_[number] = step.result;
  step.result->keep_charge(std::move(step.statement->memory));
  record(step, {});
  if (history_ != nullptr && step.result->prepared()->mode() != cypher::QueryMode::kExplain && !step.call)
    history_->add(step.statement, *step.result, step.took);
  step.done(number);
}

void ClientTransaction::record(const Step& step, const Status& status) {
  const cypher::PreparedQuery* query = step.result == nullptr ? nullptr : step.result->prepared().get();
  const std::optional<AuditEvent> event = audited_as(setting_, query, std::nullopt);
  if (!event) return;
  AuditEntry entry = audit_entry(*event, setting_, *step.statement, status);
  if (status.ok() && is_change(*event)) return entries_.add(std::move(entry));
  if (is_change(*event)) trace_change(entry);
  if (services_.audit != nullptr) services_.audit->write(entry);
}

void ClientTransaction::run_handler(const std::shared_ptr<Step>& step, const cypher::ServerCall& call) {
  auto then = [self = shared_from_this(), step](const Result<cypher::RowBatch>& rows) {
    std::optional<Error> why = self->over();
    if (!why && !rows.ok()) why = rows.error();
    if (!why) return self->opened(*step);
    self->record(*step, *why);
    step->done(*why);
  };
  const ServerCallHandler& handler = *handler_of(call);
  handler.run(setting_, call, *step->result->prepared(),
              flow_.callback<cypher::RowBatch>(handler.wait, std::move(then)));
}

// ---- continuing on a newer version ----

// No open result may be reading the transaction's current version.
bool ClientTransaction::can_renew(const Step& step) const {
  return step.renewals < kMaxRenewals && results_.empty() && history_->complete();
}

// Other transactions are changing data that the statement used, and none of its output has been sent yet. The
// transaction waits for them and continues on the newest version, provided its earlier replies still hold there.
void ClientTransaction::renew(std::shared_ptr<Step> step) {
  using Writer = std::unique_ptr<replication::ExplicitTransaction>;
  ++step->renewals;
  auto renewed = [self = shared_from_this(), step](Result<Writer> fresh) {
    if (auto why = self->over()) return step->done(*why);
    // A dropped database would read as empty in the new version.
    const bool online = self->renew_setting().ok() && graph::check_online(self->database().record).ok();
    if (!fresh.ok() || !online) return self->opened(*step);
    self->flow_.on_worker(
        step->statement->canceller,
        [self, step, writer = std::move(fresh).value()]() mutable {
          return self->run_renewed(*step, std::move(writer));
        },
        [self, step](const Result<bool>& result) { self->ran(step, result.ok() ? Status() : result.error()); });
  };
  services_.replica.renew(*graph_->writer, flow_.callback<Writer>(RequestFlow::Wait::kVersion, std::move(renewed)));
}

// On a worker.
Result<bool> ClientTransaction::run_renewed(Step& step, std::unique_ptr<replication::ExplicitTransaction> writer) {
  step.in_turn = true;
  writer->graph().repeat_ids(graph_->writer->graph().given_ids());  // its client may know them
  if (!history_->run(writer->graph(), TransactionHistory::Budget::kWorker).ok())
    return true;  // continue as is; the commit decides
  writer->take_turn({}, false);
  auto graph = std::make_shared<Graph>();
  graph->writer = std::move(writer);
  position_ = graph->writer->read_position();
  step.result = nullptr;
  graph_ = std::move(graph);
  changes_.resize(step.changes_before);
  return run_step(step, RunOn::kWorker);
}

// ---- results ----

std::shared_ptr<StatementResult> ClientTransaction::result(int64_t number) const {
  const auto found = results_.find(number);
  return found == results_.end() ? nullptr : found->second;
}

void ClientTransaction::produce(std::shared_ptr<StatementResult> result, size_t rows, size_t bytes,
                                std::function<void(Status)> done) {
  flow_.on_worker(
      result->canceller(), [self = shared_from_this(), result, rows, bytes] { return result->produce(rows, bytes); },
      [self = shared_from_this(), done = std::move(done)](Status status) {
        const std::optional<Error> why = self->over();
        done(why ? Status(*why) : std::move(status));
      });
}

// ---- the end ----

// Calls `done` once the audited changes are recorded.
std::function<void(Result<replication::Position>)> ClientTransaction::recorded(
    std::function<void(Result<replication::Position>)> done) {
  if (entries_.empty()) return done;
  return [self = shared_from_this(), done = std::move(done)](Result<replication::Position> position) {
    const Status status = position.ok() ? Status() : Status(position.error());
    auto then = [done, position](const Status&) { done(position); };
    self->entries_.committed(
        status, [answer = self->flow_.callback<void>(RequestFlow::Wait::kCommit, std::move(then))] { answer({}); });
  };
}

void ClientTransaction::commit(std::function<void(Result<replication::Position>)> done) {
  if (graph_->writer == nullptr) return done(position_);
  if (Status allowed = renew_setting(); !allowed.ok()) return done(allowed.error());
  done = recorded(std::move(done));
  graph_->writer->author = author_of(setting_, {.entry = entry_});
  // The checks read the graph; ending the results frees what they hold.
  auto check = [self = shared_from_this()] {
    self->results_.clear();
    return self->graph_->writer->graph().check_constraints();
  };
  flow_.on_worker(nullptr, std::move(check), [self = shared_from_this(), done = std::move(done)](const Status& status) {
    if (!status.ok()) return done(status.error());
    auto committed = [self, done](const Result<replication::CommitOutcome>& outcome) {
      if (outcome.ok()) return done(outcome->position);
      done(self->history_->complete() ? outcome.error() : with_advice_for_long(outcome.error()));
    };
    self->services_.replica.commit(
        std::move(self->graph_->writer), self->history_->complete() ? self->history_ : nullptr,
        self->flow_.callback<replication::CommitOutcome>(RequestFlow::Wait::kCommit, std::move(committed)));
  });
}

void ClientTransaction::end(Error why) {
  GRAFT_CHECK(services_.io.is_current());
  if (over_) return;
  over_ = std::move(why);
  if (flow_.waits_for() == RequestFlow::Wait::kWorker) return;
  changes_.resize(0);
  services_.worker.post([graph = std::exchange(graph_, nullptr), results = std::exchange(results_, {}),
                         history = std::exchange(history_, nullptr)]() mutable { results.clear(); });
}

std::optional<Error> ClientTransaction::over() const {
  if (over_) return over_;
  if (graph_->writer != nullptr && graph_->writer->outlived_term()) return leadership_lost();
  return std::nullopt;
}

uint64_t ClientTransaction::memory_bytes() const {
  uint64_t bytes = changes_.bytes() + (history_ == nullptr ? 0 : history_->memory_bytes());
  for (const auto& [number, result] : results_) bytes += result == nullptr ? 0 : result->memory_bytes();
  return bytes;
}

}  // namespace graft::server
