#include "server/statement/statement_start.h"

#include <algorithm>

#include "base/error_detail.h"
#include "server/statement/change_wait.h"
#include "server/statement/index_wait.h"
#include "server/statement/keyed_transaction.h"
#include "server/statement/server_call.h"
#include "server/statement/statement_graphs.h"

namespace graft::server {

using cypher::Effect;

// The limit on the tenant's queue plus the workers' shared queue. Beyond it, clients are asked to retry later.
constexpr size_t kMaxWaitingForWorkers = 4096;

void StatementStart::begin(StatementMeter& meter) {
  runner_.begin(meter);
  start();
}

// Handing a short statement to a worker and back costs more than running it, so the first attempt is on the io role.
void StatementStart::start() {
  // The client's callback may drop the last reference to this object.
  const std::shared_ptr<StatementStart> self = shared_from_this();
  proceed(attempt(RunOn::kIo));
}

Result<StartAction> StatementStart::attempt(RunOn role) {
  result_ = nullptr;
  GRAFT_TRY_ASSIGN(const StartVersion now, start_version());
  in_transaction_ = now.writes_in_place;
  StartFacts facts{.role = role,
                   .freshness = now.freshness,
                   .may_restart = now.may_restart,
                   .wants_latest = request_.mode == AccessMode::kWrite || !request_.bookmarks.empty()};
  PastVersions::View view;
  const Status admitted = plan_and_admit(now, &facts, &view);
  admitted_ = view != nullptr;
  if (!admitted.ok()) {
    // A grant, an index or a named procedure is a commit too, which a linearizable read has to see.
    if (facts.refusal == Refusal::kNone && has_linearizable_reads() && !now.cut_off)
      facts.refusal = Refusal::kByRecords;
    if (has_linearizable_reads()) facts.needed = Freshness::kLinearizable;
    if (facts.refusal == Refusal::kNone) facts.refusal = Refusal::kFinal;
    // A member that is cut off cannot know that a database does not exist: it may have missed its creation.
    if (now.cut_off && facts.refusal != Refusal::kFinal) return Error(*now.cut_off);
  } else if (view != nullptr) {
    describe(now, *view, &facts);
    needed_ = facts.needed;
  } else {
    GRAFT_CHECK(role != RunOn::kWorker);
    facts.fits_control = role == RunOn::kIo && services_.engine.begins_with_server_command(started_.text);
  }
  if (const StartAction action = next_action(facts); action != StartAction::kRun)
    return action == StartAction::kRefuse ? Result<StartAction>(admitted.error()) : action;

  if (!before_run(role)) return StartAction::kAwaitLeadership;
  const Result<bool> begun = runner_.contained([&] { return run(now, std::move(view), facts); });
  if (pending_call() != nullptr) return StartAction::kCallServer;
  if (wants_commit(started_)) return StartAction::kAwaitCommit;
  if (!begun.ok()) return begun.error();
  if (!*begun) {
    (role == RunOn::kIo ? facts.fits_io : facts.fits_control) = false;
    return next_action(facts);
  }
  if (started_.change_wait != nullptr) started_.change_wait->may_wait = false;  // its client is about to get rows
  const Result<bool> ran = run_in_transaction(role);
  if (pending_call() != nullptr) return StartAction::kCallServer;
  if (!ran.ok()) return ran.error();
  return *ran ? StartAction::kRun : StartAction::kMoveToWorker;
}

Status StatementStart::plan_and_admit(const StartVersion& version, StartFacts* facts, PastVersions::View* view) {
  const auto refuse_if = [&](bool uncertain, Refusal how, Status status) {
    if (!status.ok() && uncertain) facts->refusal = how;
    return status;
  };
  if (names_moment(request_.database)) facts->needed = Freshness::kLinearizable;
  GRAFT_TRY(refuse_if(may_be_new(request_.database) || !setting_.impersonator.empty(), Refusal::kByRecords,
                      enter_database()));
  const std::shared_ptr<const DatabaseChoice> entered = setting_.database;
  // Also a statement that uses `system` fixes the version of its transaction.
  if (in_transaction_ && has_linearizable_reads()) facts->needed = Freshness::kLinearizable;
  PastVersions::View seen = visible_part(present(), setting_);
  if (prepared_ == nullptr) {
    // There is no plan yet, so choose the tenant by the statement's first words (begins_with_server_command).
    setting_.choose_tenant(facts->role == RunOn::kControl);
    const Result<bool> planned = runner_.plan(*seen, facts->role);
    setting_.about_server = nullptr;
    if (!planned.ok()) return planned.error();
    if (!*planned) return {};
  }
  const cypher::Effects effects = prepared_->effects();
  GRAFT_TRY_ASSIGN(const std::string used, prepared_->used_database(started_.parameters));
  if (names_moment(used)) facts->needed = Freshness::kLinearizable;
  GRAFT_TRY(refuse_if(may_be_new(used), Refusal::kByRecords, follow_use(used, effects)));
  setting_.choose_tenant(!effects.needs_graph());
  const DatabaseChoice& database = *setting_.database;
  if (database.system && effects.needs_graph()) {  // a transaction that may write has a fork of another database
    seen = std::make_shared<const graph::GraphView>(setting_.bound(seen->version()));
  } else if (!database.same_as(*entered)) {
    seen = visible_part(present(), setting_);
  }
  GRAFT_TRY_ASSIGN(const bool planned, runner_.plan(*seen, facts->role));
  if (!planned) return {};
  // Questions about this member are answered, so that an administrator can diagnose an outage.
  if (version.cut_off && !prepared_->asks_member_only()) return Error(*version.cut_off);
  // The mode WRITE promises the latest data, which a fenced cluster lacks. A change of members can lift the fence.
  if (request_.mode == AccessMode::kWrite && !effects.only({Effect::kAsksMember, Effect::kChangesMembers}))
    GRAFT_TRY(services_.check_not_fenced());
  if (effects.needs_graph()) GRAFT_TRY(refuse_if(version.behind, Refusal::kByOwnVersion, check_own_version(used)));
  const bool closed = database.record.stopped || database.record.read_only || database.record.copying;
  GRAFT_TRY(refuse_if(closed || database.homeless, Refusal::kByRecords, runner_.admit(request_.mode)));
  if (!request_.idempotency_key.empty()) GRAFT_TRY(admit_with_key(*prepared_, !version.writes_in_place));
  if (effects.has(Effect::kHasParts) && prepared_->mode() != cypher::QueryMode::kExplain)
    GRAFT_TRY(admit_parts(*seen, facts));
  *view = std::move(seen);
  return {};
}

Status StatementStart::admit_parts(const graph::GraphView& view, StartFacts* facts) {
  GRAFT_TRY_ASSIGN(cypher::PartGraphs graphs,
                   prepared_->part_graphs(started_.parameters, view, setting_.database->moment_text));
  if (graphs.needs_latest) facts->needed = Freshness::kLinearizable;
  if (!graphs.other_present) return {};
  if (prepared_->effects().writes()) return write_beside_other_graph(*graphs.other_present);
  return read_other_database(*std::move(graphs.other_present));
}

void StatementStart::describe(const StartVersion& version, const graph::GraphView& view, StartFacts* facts) {
  const cypher::PreparedQuery& query = *prepared_;
  const cypher::Effects effects = query.effects();
  const bool explains = query.mode() == cypher::QueryMode::kExplain;
  const bool writes = !explains && query.type() != cypher::QueryType::kRead;
  const bool in_past = setting_.database->is_past() && effects.needs_graph();
  // A handler waits for the version that it needs.
  const bool plain =
      !explains && !query.is_server_call() && !effects.only({Effect::kAsksMember, Effect::kChangesMembers});
  if (plain && !writes) {
    // Polls of a change stream must be linearizable: a lagging member would move the client's cursor back, or reject
    // the cursor as being in the future.
    const bool latest =
        request_.mode == AccessMode::kWrite || effects.has(Effect::kFollowsChanges) || has_linearizable_reads();
    facts->needed = std::max(facts->needed, latest ? Freshness::kLinearizable : Freshness::kBookmarks);
  }
  // The first statement of an explicit transaction chooses the version for all later ones.
  if (in_transaction_ && has_linearizable_reads()) facts->needed = Freshness::kLinearizable;
  facts->needs_leadership = writes && !version.may_write;
  if (effects.has(Effect::kSearchesText) && !explains && !in_past && !waited_for_indexes_) {
    awaited_indexes_ = unfinished_searched_indexes(query, started_, view);
    facts->awaits_indexes = !awaited_indexes_.empty();
  }
  const bool hashes_parameters = !request_.idempotency_key.empty() && (!writes || version.writes_in_place);
  facts->fits_io = plain && !query.calls_server() && !in_past && !version.is_large &&
                   (!hashes_parameters || started_.memory == nullptr);  // slow to hash if large
  facts->fits_control =
      !explains && !writes && !in_past &&
      effects.only({Effect::kAsksMember, Effect::kReadsRecords, Effect::kListsSchema, Effect::kChangesMembers});
}

Result<PastVersions::View> StatementStart::past(const StartVersion& version) {
  if (version.kept_past != nullptr && *version.kept_past != nullptr) return *version.kept_past;
  GRAFT_TRY_ASSIGN(PastVersions::View view, services_.past->at(setting_, started_, setting_.bound(present()->version()),
                                                               services_.clock.wall()));
  if (version.kept_past != nullptr) *version.kept_past = view;
  return view;
}

// Returns false if the statement takes too long for this role. It has then had no effect, and can run again.
Result<bool> StatementStart::run(const StartVersion& version, PastVersions::View view, const StartFacts& facts) {
  if (started_.change_wait != nullptr) started_.change_wait->seen.reset();
  if (setting_.database->is_past() && prepared_->effects().needs_graph()) {
    GRAFT_CHECK(facts.role == RunOn::kWorker);
    GRAFT_TRY_ASSIGN(view, past(version));
    view = visible_part(std::move(view), setting_);
    GRAFT_TRY_ASSIGN(const bool planned, runner_.plan(*view, facts.role));
    GRAFT_CHECK(planned);
  }
  const bool explains = prepared_->mode() == cypher::QueryMode::kExplain;
  const bool has_parts = prepared_->effects().has(Effect::kHasParts);
  if (has_parts && !setting_.is_stored) {
    started_.other_graphs = std::make_shared<StatementGraphs>(
        setting_, started_, present()->version(), version.freshness, !explains && prepared_->effects().writes());
  }
  if (explains && has_parts) {  // only an execution plans the parts
    GRAFT_TRY_ASSIGN(result_, runner_.run(std::move(view), nullptr, facts.role));
    return result_ != nullptr;
  }
  if (explains) {
    result_ = std::make_shared<StatementResult>(setting_, prepared_, started_.canceller);
    result_->explain();
    return true;
  }
  GRAFT_TRY(repeat_answer());
  if (result_ != nullptr) return true;
  if (prepared_->calls_server()) prepare_server_calls();
  // The plan of a standalone call only passes on the server's answer, even if the server writes.
  const bool reads = prepared_->type() == cypher::QueryType::kRead || (prepared_->is_server_call() && !in_transaction_);
  return reads ? read(std::move(view), facts) : true;
}

// All runs get the same times and random numbers, so that they compute the same arguments.
void StatementStart::prepare_server_calls() {
  if (started_.sources == nullptr)
    started_.sources = std::make_shared<StatementSources>(services_.clock, services_.random);
  if (started_.server_calls == nullptr)
    started_.server_calls = std::make_shared<cypher::ServerCalls>(prepared_->is_server_call() && !in_transaction_);
  started_.server_calls->begin_run();
  run_began_ = services_.clock.monotonic();
}

Status StatementStart::check_may_call(const cypher::ServerCall& call) const {
  const std::string& name = call.procedure->name;
  if (std::ranges::any_of(call.arguments, &graph::Value::is_null))
    return Error{ErrorCode::kArgument, "An argument of " + name + " is null."};
  if (call.bulk_change != nullptr || !handler_of(call).changes_cluster()) return {};
  if (!in_transaction_ && prepared_->type() == cypher::QueryType::kRead) return {};
  return Error{ErrorCode::kProcedureCallFailed,
               name +
                   " cannot be rolled back, so it cannot be called inside an explicit "
                   "transaction or in a statement that writes: call it on its own.",
               ErrorDetail::kNeedsAutocommit};
}

void StatementStart::run_handler(Done done) {
  const cypher::ServerCall& call = *pending_call();
  const ServerCallHandler& handler = handler_of(call);
  auto then = [this, &handler, done = std::move(done)](Result<ServerCallHandler::Rows> rows) {
    if (!rows.ok()) return done(rows.error());
    started_.server_calls->answer(std::move(rows).value(), handler.effect != CallEffect::kNone);
    // The work of a standalone call is complete, however long it has taken.
    if (started_.timeout == env::Duration(0) || prepared_->is_server_call()) return done({});
    started_.timeout -= services_.clock.monotonic() - run_began_;
    if (started_.timeout > env::Duration(0)) return done({});
    done(Error{started_.timeout_code, "The query has reached its time limit while a procedure waited for the cluster"});
  };
  // The client gets the outcome of a change even after a RESET.
  const RequestFlow::Wait wait = handler.changes_cluster() ? RequestFlow::Wait::kCommit : RequestFlow::Wait::kVersion;
  const ServerCallHandler::Done answered =
      flow_.callback<ServerCallHandler::Rows>(wait, std::move(then), started_.canceller);
  const Status begun = runner_.contained([&] {
    handler.run(setting_, call, started_, answered);
    return Status();
  });
  if (!begun.ok()) answered(begun.error());  // RequestFlow ignores a second answer
}

Result<bool> StatementStart::read(PastVersions::View view, const StartFacts& facts) {
  const bool may_wait = facts.may_restart && !setting_.database->is_past();
  if (may_wait && started_.change_wait == nullptr && prepared_->effects().has(Effect::kFollowsChanges))
    started_.change_wait = std::make_shared<cypher::ChangeWait>();
  view = view_for_read(std::move(view));
  GRAFT_TRY_ASSIGN(result_, runner_.run(std::move(view), nullptr, facts.role));
  return result_ != nullptr;
}

void StatementStart::proceed(const Result<StartAction>& action) {
  if (admitted_) runner_.report_admission();
  if (!action.ok()) return started(action.error());
  if (*action == StartAction::kRun) return started({});
  if (auto cancelled = started_.canceller->error()) return started(*std::move(cancelled));
  if (*action == StartAction::kMoveToControl && services_.control != nullptr) return move_to(RunOn::kControl);
  if (*action < StartAction::kAwaitBookmarks) return move_to(RunOn::kWorker);

  started_.canceller->detach();  // a run that has failed or not ended still holds its version
  result_ = nullptr;
  started_.other_graphs = nullptr;
  release_version(*action);
  const std::shared_ptr<StatementStart> self = shared_from_this();
  const Done again = [self](const Status& status) { status.ok() ? self->start() : self->started(status); };
  const Done renew = [self](const Status& status) { self->restart(status); };
  switch (*action) {
    case StartAction::kCallServer: {
      const Status allowed = check_may_call(*pending_call());
      return allowed.ok() ? call_server() : started(allowed);
    }
    case StartAction::kAwaitBookmarks: return renew_version(Freshness::kBookmarks, again);
    case StartAction::kAwaitLinearizable: return renew_version(Freshness::kLinearizable, again);
    case StartAction::kAwaitLeadership: return await_leadership(renew);
    case StartAction::kAwaitCommit: return await_commit(flow_, setting_, started_.change_wait, renew);
    default:
      GRAFT_CHECK(*action == StartAction::kAwaitIndexes);
      waited_for_indexes_ = true;
      return await_indexes(flow_, services_, std::move(awaited_indexes_), &started_, renew);
  }
}

void StatementStart::restart(const Status& waited) {
  if (!waited.ok()) return started(waited);
  renew_version(Freshness::kUnknown, [self = shared_from_this()](const Status& status) {
    status.ok() ? self->start() : self->started(status);
  });
}

void StatementStart::move_to(RunOn role) {
  const std::shared_ptr<StatementStart> self = shared_from_this();
  const auto work = [self, role] { return self->attempt(role); };
  const auto then = [self](const Result<StartAction>& action) { self->proceed(action); };
  if (role == RunOn::kControl) return flow_.on_runner(*services_.control, started_.canceller, work, then);
  Tenant& tenant = setting_.tenant();
  const bool exempt = &tenant == &services_.tenants->administration();
  if (tenant.backlog() + (exempt ? 0 : services_.worker.backlog()) > kMaxWaitingForWorkers) {
    return started(Error{ErrorCode::kOverloaded, "The server is overloaded: too many statements wait to be run.",
                         ErrorDetail::kInterrupted});
  }
  flow_.on_runner(tenant, started_.canceller, work, then);
}

// Until this member leads and has caught up. Fails if another member leads, or after a second without a leader.
void StatementStart::await_leadership(Done done) {
  if (services_.replica.leader_hint() == 0) {
    auto known = [self = shared_from_this(), done = std::move(done)](const Status& status) {
      status.ok() ? self->await_leadership(done) : done(status);
    };
    return services_.replica.wait_for_leader(kLeaderWait,
                                             flow_.callback<void>(RequestFlow::Wait::kVersion, std::move(known)));
  }
  using Writer = std::unique_ptr<replication::ForkTransaction>;
  auto caught_up = [done = std::move(done)](const Result<Writer>& unused) {
    done(unused.ok() ? Status() : Status(unused.error()));
  };
  services_.replica.begin({}, flow_.callback<Writer>(RequestFlow::Wait::kVersion, std::move(caught_up)));
}

}  // namespace graft::server
