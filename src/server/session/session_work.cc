// RUN, BEGIN, COMMIT and ROUTE, and external termination of statements and transactions.

#include <algorithm>

#include <fmt/format.h>

#include "graph/access/access_rights.h"
#include "graph/read/lost_pin.h"
#include "server/cluster/routing_table.h"
#include "server/session/session.h"
#include "server/statement/failure_cause.h"
#include "server/statement/refusals.h"

namespace graft::server {
namespace {

constexpr env::Duration kIdleUnderPressure = std::chrono::seconds(1);
constexpr size_t kLongestDatabaseName = 64;

bool is_ahead(const std::vector<std::string>& bookmarks, const replication::Replica& replica) {
  const replication::Position applied = replica.applied().position;
  const Result<raft::LogIndex> newest = replication::newest_bookmark(bookmarks, applied);
  return newest.ok() && *newest > applied.index;
}

// A table that names the winner of an election spares the driver the pause before its next try.
bool expects_leader(const replication::ReplicaStatus& status) {
  if (status.leader != 0) return status.state != replication::ReplicaState::kServing;
  return status.reported_leader == 0 &&
         (status.leaderless_for < replication::StatusBoard::kElectionTime || status.hears_majority());
}

Statement statement_from(RunRequest& request, const std::shared_ptr<RunningTransaction>& entry) {
  return {.text = std::move(request.query),
          .parameters = std::move(request.parameters),
          .secrets = std::move(request.secrets),
          .memory = std::move(request.memory),
          .entry = entry};
}

}  // namespace

Status Session::take_extra(const TransactionExtra& extra) {
  GRAFT_TRY(login_.impersonate(extra.impersonated_user));
  notifications_ = extra.notifications.over(connection_notifications_);
  keyed_ = !extra.idempotency_key.empty();
  routing_.note_mode(extra.mode);
  return {};
}

// ---- RUN ----

void Session::handle_run(RunRequest& request) {
  gives_password_ = request.secrets != nullptr || (state_ == State::kTransaction && gives_password_);
  state_ == State::kTransaction ? run_in_transaction(request) : run_autocommit(request);
}

void Session::run_autocommit(RunRequest& request) {
  if (Status status = take_extra(request.extra); !status.ok()) return fail(status.error());
  const TimeLimit limit = time_limit(request.extra.timeout, services_.limits.transaction_timeout);
  entry_ = enter_registry(request.extra);
  Statement statement = statement_from(request, entry_);
  statement.timeout = limit.time;
  statement.timeout_code = limit.code;
  statement.can_be_forwarded = routing_.can_forward_later();
  // Until it is planned, which may take long.
  const bool home = request.extra.database.empty() && login_.setting().rights != nullptr;
  if (home || (may_be_new(request.extra.database) && request.extra.database.size() <= kLongestDatabaseName))
    entry_->note_database({.name = home ? login_.setting().rights->home_database() : request.extra.database}, false);
  in_home_database_ = request.extra.database.empty();
  statement_ = std::make_shared<AutocommitStatement>(*this, login_.setting_for_work(), std::move(statement),
                                                     std::move(request.extra));
  statement_->run(meter_, [this](const Status& status) {
    login_.note_rights(statement_->rights());
    forwards_member_change_ = statement_->changes_members();
    if (!status.ok() && !statement_->has_had_effect() && routing_.should_forward_after(status.error()))
      return routing_.begin_on_leader();
    routing_.forget_kept_request();
    if (!status.ok()) return refuse(status.error());
    if (gives_password_) login_.gave_password();
    state_ = State::kStreaming;
    answer_run(*statement_->result(), statement_->database(), std::nullopt);
  });
}

void Session::run_in_transaction(RunRequest& request) {
  if (const auto over = transaction_->over()) return fail(*over);
  transaction_->run(std::make_shared<Statement>(statement_from(request, entry_)), meter_,
                    [this](const Result<int64_t>& qid) {
                      entry_->note_memory(transaction_->memory_bytes());
                      login_.note_rights(transaction_->rights());
                      if (!qid.ok()) return refuse(qid.error());
                      routing_.tell_keeper(*qid);
                      answer_run(*transaction_->result(*qid), transaction_->database(), *qid);
                    });
}

void Session::answer_run(const StatementResult& result, const DatabaseChoice& database, std::optional<int64_t> qid) {
  using graph::Value;
  services_.metrics->answered_in(database.number());
  graph::List fields;
  for (const std::string& column : result.prepared()->columns()) fields.push_back(Value::string(column));
  graph::Map metadata;
  metadata.reserve(3);
  metadata.emplace_back("fields", Value::list(std::move(fields)));
  const env::Duration took = services_.clock.monotonic() - meter_.begun();
  services_.metrics->answered(result.prepared()->type(), took);
  meter_.answered(qid.value_or(-1), took);
  metadata.emplace_back("t_first", Value::integer(std::chrono::duration_cast<std::chrono::milliseconds>(took).count()));
  if (qid) metadata.emplace_back("qid", Value::integer(*qid));
  if (!qid) add_home_database(&metadata);
  channel_.succeed(metadata);
}

// Drivers send all later work of the session to this database, so it is never the one that a USE has chosen. A session
// that names its database has nothing to learn.
void Session::add_home_database(graph::Map* metadata) const {
  if (in_home_database_ && channel_.version().has_home_database())
    metadata->emplace_back("db", graph::Value::string(login_.home_database()));
}

// ---- BEGIN and COMMIT ----

void Session::handle_begin(BeginRequest& request) {
  if (Status status = take_extra(request.extra); !status.ok()) return fail(status.error());
  const bool writes = request.extra.mode == AccessMode::kWrite;
  forwards_member_change_ = false;
  if (writes) routing_.keep_begin();
  if (writes && routing_.should_begin_elsewhere()) {
    if (!routing_.defer_begin(request.extra)) routing_.begin_on_leader();
    return;
  }
  begins_transaction_ = true;
  auto begun = [this, writes](Result<std::shared_ptr<ClientTransaction>> transaction) {
    begins_transaction_ = false;
    if (!transaction.ok())
      return routing_.should_forward_after(transaction.error()) ? routing_.begin_on_leader()
                                                                : refuse(transaction.error());
    if (writes && routing_.should_begin_elsewhere())
      return routing_.begin_on_leader();  // it has been elected meanwhile
    // The forwarding member looks for the new leader if the BEGIN fails, but not if a later statement does.
    if (writes && forwarded_ && !(*transaction)->may_write()) return fail(not_leader_error(services_.replica));
    // A client that routes learns from the failure of its first write that its table is outdated.
    if (!(*transaction)->may_write() && !routing_.kept().is_replaying()) routing_.forbid_move();
    routing_.forget_kept_request();
    transaction_ = std::move(transaction).value();
    transaction_->send_note = [weak = std::weak_ptr(self()), mine = transaction_.get()](TransactionNote note) {
      const std::shared_ptr<Session> session = weak.lock();
      if (session != nullptr && session->transaction_.get() == mine) session->routing_.tell_keeper_now(std::move(note));
    };
    entry_ = enter_registry(transaction_->extra(), transaction_->earlier_age());
    entry_->note_database(transaction_->database().record, false);
    login_.note_rights(transaction_->rights());
    in_home_database_ = transaction_->extra().database.empty();
    if (const TimeLimit& limit = transaction_->time_limit(); limit.time > env::Duration(0)) {
      timer_ = services_.io.post_after(limit.time, [weak = std::weak_ptr(self()), mine = std::weak_ptr(transaction_)] {
        const std::shared_ptr<Session> session = weak.lock();
        const std::shared_ptr<ClientTransaction> expired = mine.lock();
        if (session == nullptr || expired == nullptr || session->transaction_ != expired) return;
        session->end_work({expired->time_limit().code,
                           "The transaction has been open for longer than its timeout and was rolled back."});
      });
    }
    state_ = State::kTransaction;
    graph::Map metadata;
    add_home_database(&metadata);
    channel_.succeed(metadata);
  };
  std::make_shared<ClientTransaction>(*this, login_.setting_for_work(), std::move(request.extra),
                                      routing_.take_continuation())
      ->begin(std::move(begun));
}

// From here on nobody else can end the transaction: its outcome must be reported.
void Session::handle_commit() {
  // Whoever terminated it may have been answered on another io role before this one has got the message.
  if (entry_->terminated()) end_work({ErrorCode::kTransactionTerminated, Canceller::kTerminatedMessage});
  if (const auto over = transaction_->over()) return fail(*over);
  if (timer_ != 0) services_.io.cancel(std::exchange(timer_, 0));
  auto committed = [this, entry = std::exchange(entry_, nullptr)](const Result<replication::Position>& position) {
    meter_.committed(position.ok() ? std::nullopt : std::optional(position.error().code), *entry, last_request_);
    entry->leave_tenant();  // before the client can begin the next one
    if (!position.ok()) return refuse(failure_cause(position.error(), services_.replica, entry.get()));
    if (gives_password_) login_.gave_password();
    state_ = State::kReady;
    channel_.succeed({{"bookmark", graph::Value::string(position->bookmark())}});
  };
  std::exchange(transaction_, nullptr)->commit(std::move(committed));
}

// ---- ROUTE ----

// All databases have the same table. Its name for the home database is the one that the driver then sends.
void Session::handle_route(const RouteRequest& request, bool caught_up) {
  // A driver that gets no table asks its next address, and so finds the cluster that has replaced this one.
  if (const Status fence = services_.check_not_fenced(); !fence.ok()) return fail(fence.error());
  const replication::ReadVersion applied = services_.replica.applied();
  if (const Status status = login_.impersonate(request.impersonated_user); !status.ok()) return fail(status.error());
  const auto answer_for = [&](std::string_view database) {
    RouteRequest named = request;
    named.database = database;
    answer_route(named);
  };
  if (!applied.version && request.database.empty()) {
    return login_.impersonated().empty() ? answer_for(home_database_name(login_.setting()))
                                         : fail(unavailable_error(services_.replica));
  }
  if (!applied.version || (!request.database.empty() && !may_be_new(request.database))) return answer_route(request);
  StatementSetting setting = login_.setting_for_work();
  const Status chosen = choose_database(graph::GraphView(applied.version), request.database, &setting);
  if (!chosen.ok() && chosen.error().code == ErrorCode::kAuthorizationExpired) return refuse(chosen.error());
  if (request.database.empty() && (login_.impersonated().empty() || setting.rights->user() == login_.impersonated())) {
    // With the empty name the driver goes on naming no database, and each transaction finds its own user's.
    const bool ambiguous = driver_.routes_home_as_login && channel_.version().has_home_database() &&
                           login_.impersonated().empty() && may_act_in_other_home(setting.rights, applied.version);
    return answer_for(ambiguous ? "" : home_database_name(setting));
  }
  if (chosen.ok()) return answer_route(request);
  // Drivers renew the table of an impersonated user's database under their own login. That gets one for any name, and
  // so does not learn which exist.
  if (chosen.error().code == ErrorCode::kForbidden && login_.impersonated().empty() && setting.rights != nullptr &&
      setting.rights->is_granted_for_some(graph::PrivilegeAction::kImpersonate))
    return answer_route(request);
  if (caught_up) return fail(chosen.error());
  // It may have been created just now.
  auto then = [this, request](const Result<replication::ReadVersion>& version) {
    version.ok() ? handle_route(request, true) : fail(version.error());
  };
  services_.replica.read({.linearizable = true, .timeout = 2 * kLeaderWait},
                         callback<replication::ReadVersion>(Wait::kVersion, std::move(then)));
}

// Whether the login may impersonate a user whose home database is not its own.
bool Session::may_act_in_other_home(const std::shared_ptr<const graph::AccessRights>& rights,
                                    const storage::VersionRef& version) {
  if (rights == nullptr || !rights->is_granted_for_some(graph::PrivilegeAction::kImpersonate)) return false;
  if (std::exchange(other_home_.known_for, rights) == rights) return other_home_.exists;
  other_home_.exists = std::ranges::any_of(graph::all_users(graph::GraphView(version)), [&](const auto& user) {
    const std::string_view home = user.second.home_database;
    return (home.empty() ? graph::kDefaultDatabase : home) != rights->home_database() &&
           rights->allows(graph::PrivilegeAction::kImpersonate, user.first);
  });
  return other_home_.exists;
}

void Session::answer_route(const RouteRequest& request) {
  auto answer = [this, request](const replication::ReplicaStatus& status) {
    using replication::ReplicaState;
    // A member that has stopped serving still leads its clients to the others.
    const bool knows_cluster = status.state == ReplicaState::kServing || !status.cluster_id.empty();
    const replication::RoutingClient client{
        .is_ahead = status.leader == 0 && is_ahead(request.bookmarks, services_.replica),
        .avoids_leader = request.avoids_leader,
        .zone = request.zone};
    const replication::Routes routes = replication::choose_routes(status, client);
    if (!knows_cluster || routes.readers.empty()) return fail(unavailable_error(services_.replica));
    std::string own_address;
    if (services_.route_to_client_address && status.members.size() == 1)
      own_address = request.routing_address.empty() ? routing_address_ : request.routing_address;
    const bool settled = status.leader != 0 && status.away.empty();
    const int64_t seconds =
        std::max(driver_.routing_table_seconds, route_lifetime_.seconds(services_.clock.monotonic(), settled));
    channel_.succeed({{"rt", routing_table(status, routes, own_address, request.database, seconds)}});
  };
  const replication::ReplicaStatus status = services_.replica.status();
  if (!expects_leader(status)) return answer(status);
  services_.replica.wait_for_leader(kLeaderWait, callback<void>(Wait::kVersion, [this, answer](const Status&) {
                                      answer(services_.replica.status());
                                    }));
}

// ---- as seen from outside: SHOW and TERMINATE TRANSACTIONS, time limits ----

std::shared_ptr<RunningTransaction> Session::enter_registry(const TransactionExtra& extra, env::Duration age) {
  TransactionOrigin origin;
  origin.user = login_.setting().user;
  origin.identity = login_.setting().identity();
  if (!login_.impersonated().empty()) {
    origin.impersonator = std::exchange(origin.user, login_.impersonated());
    origin.impersonator_identity = std::exchange(origin.identity, {});
    if (const replication::ReadVersion applied = services_.replica.applied(); applied.version) {
      if (const auto user = graph::find_user(graph::GraphView(applied.version), origin.user))
        origin.identity = graph::user_identity(origin.user, *user);
    }
  }
  origin.client_address = login_.setting().client;
  origin.connection = "bolt-" + std::to_string(number_);
  origin.request_address = routing_address_.empty() ? services_.bolt_address : routing_address_;
  origin.metadata = extra.metadata;
  origin.wall = services_.clock.wall() - age;
  origin.monotonic = services_.clock.monotonic() - age;
  auto mine = std::make_shared<std::weak_ptr<RunningTransaction>>();
  auto end = [weak = std::weak_ptr(self()), mine, &io = services_.io](const Error& why) {
    io.post([weak, mine, why] {
      const std::shared_ptr<Session> session = weak.lock();
      if (session != nullptr && session->entry_ != nullptr && session->entry_ == mine->lock()) session->end_work(why);
    });
  };
  auto entry = services_.transactions->enter(std::move(origin), std::move(end));
  *mine = entry;
  return entry;
}

void Session::end_work(const Error& why) {
  GRAFT_CHECK(services_.io.is_current());
  const Wait wait = waits_for();
  if (statement_ == nullptr && transaction_ == nullptr) return;
  if (transaction_ != nullptr && why.code != ErrorCode::kLeadershipLost && why.code != ErrorCode::kUnavailable)
    routing_.forbid_move();
  if (wait == Wait::kVersion || (wait == Wait::kClient && fetch_)) {
    give_up_wait();
    return go_on([&] { fail(statement_ != nullptr ? statement_->abort_error(why) : why); });
  }
  const bool at_limit = why.code == ErrorCode::kTimeout || why.code == ErrorCode::kOutOfMemory;
  if (wait == Wait::kWorker || (at_limit && runs_write())) cancel_running(why.code);
  if (transaction_ != nullptr) {
    transaction_->end(why);
    if (wait == Wait::kWorker) return;
    entry_->note_memory(0);
    entry_->leave_tenant();
  } else if (state_ == State::kStreaming && (wait == Wait::kNothing || wait == Wait::kClient)) {
    statement_->end(why);
    entry_->leave_tenant();
  }
}

// A client that went away without closing its connection must not hold versions and memory for ever.
bool Session::is_idle(env::Duration now, env::Duration limit) const {
  if (statement_ == nullptr && transaction_ == nullptr) return false;
  if ((waits_for() != Wait::kNothing && waits_for() != Wait::kClient) || now - last_request_ <= limit) return false;
  return waits_for() != Wait::kClient || channel_.unsent_bytes() > 0;  // otherwise it resumes at once
}

// The store has cancelled the pin, but can free its pages only when it is released.
void Session::release_lost_pin() {
  const graph::GraphView* view = transaction_ != nullptr           ? transaction_->view()
                                 : statement_->result() != nullptr ? statement_->result()->view()
                                                                   : nullptr;
  if (view != nullptr && view->pin_cancelled() && !storage::is_damaged(view->version()))
    end_work(graph::lost_pin(*view));
}

uint64_t Session::reclaimable_bytes(env::Duration now, const Tenant* tenant) const {
  if (entry_ == nullptr) return 0;
  if (tenant != nullptr) {
    const Tenant* own = entry_->tenant();
    if (!is_idle(now, kIdleUnderPressure) ||
        (own != nullptr ? own->database() : Tenants::kSystem) != tenant->database())
      return 0;
  } else if (!is_idle(now, env::Duration(0))) {
    return waits_for() == Wait::kWorker || runs_write() ? std::max(entry_->held_bytes(), entry_->query().bytes) : 0;
  }
  return transaction_ != nullptr ? transaction_->memory_bytes() : statement_->memory_bytes();
}

}  // namespace graft::server
