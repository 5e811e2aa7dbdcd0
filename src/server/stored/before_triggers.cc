#include "server/stored/before_triggers.h"

#include <absl/cleanup/cleanup.h>

#include "replication/commit/write_limits.h"
#include "server/statement/statement_runner.h"
#include "server/stored/trigger_parameters.h"

namespace graft::server {
namespace {

constexpr env::Duration kInterruptionInterval = std::chrono::milliseconds(100);

// Passes the client's timeout, its disconnection and TERMINATE on to the triggers, for as long as they run.
void forward_interruptions(env::TaskRunner& timers, const replication::Requester& requester,
                           const std::weak_ptr<Canceller>& triggers) {
  timers.post_after(kInterruptionInterval, [&timers, requester, triggers] {
    const std::shared_ptr<Canceller> canceller = triggers.lock();
    if (canceller == nullptr) return;
    if (const std::optional<Error> why = requester.interruption()) return canceller->cancel(why->code);
    forward_interruptions(timers, requester, triggers);
  });
}

// The owner may read more than the writer. Only a message that the trigger's text has as a literal is sure to quote no
// hidden value.
std::string cause_for_restricted_writer(const graph::StoredStatement& trigger, const Error& error) {
  constexpr size_t kMaxSearchedBytes = 2000;
  if (error.code == ErrorCode::kUnauthorized || error.code == ErrorCode::kQuarantined) return error.message;
  for (size_t at = error.message.find(": "); at != std::string::npos && error.message.size() <= kMaxSearchedBytes;
       at = error.message.find(": ", at + 1)) {
    std::string rest = error.message.substr(at + 2);
    for (const char quote : {'\'', '"'}) {
      if (trigger.text.find(quote + rest + quote) != std::string::npos) return rest;
    }
  }
  return "The cause is not shown, because it may quote data that is hidden from you.";
}

}  // namespace

// The state of one call of before_commit().
struct BeforeTriggers::Firing {
  graph::GraphTransaction& transaction;
  StatementSetting setting;
  bool writer_is_restricted = false;
  std::optional<env::Duration> lane_deadline;  // for all triggers together; nullopt on a worker
  std::shared_ptr<Canceller> canceller = std::make_shared<Canceller>();
  const graph::DeletedEntities* deleted = nullptr;
  bool has_rejected_data = false;  // a constraint or a validation has failed, which shows a working trigger

  bool is_over_budget(const Status& status) const {
    return lane_deadline && !status.ok() && status.error().code == ErrorCode::kTimeout;
  }
};

Result<replication::ClientWrite::Outcome> BeforeTriggers::before_commit(graph::GraphTransaction& transaction,
                                                                        replication::ClientWrite::Budget budget,
                                                                        const replication::Author& author,
                                                                        const replication::Requester& requester) {
  using Outcome = replication::ClientWrite::Outcome;
  GRAFT_TRY_ASSIGN(StatementSetting setting, sessions_->setting_in(transaction.view()));
  if (setting.database->record.copying) return Outcome::kDone;
  const StatementServices& services = sessions_->services();
  Firing firing{transaction, std::move(setting), transaction.view().access() != nullptr};
  if (budget == replication::ClientWrite::Budget::kLane)
    firing.lane_deadline = services.clock.monotonic() + replication::kLaneTime;
  if (requester.interruption && services.timers != nullptr)
    forward_interruptions(*services.timers, requester, firing.canceller);

  // The errors of the commit itself must not reveal data that is hidden from the writer.
  const absl::Cleanup restore_writer = [&, rights = transaction.rights()] { transaction.act_for(rights); };
  const Status fired = with_memory_errors([&]() -> Status {
    using enum graph::GraphTransaction::EventScope;
    GRAFT_TRY(fire_all(firing, author, kAll));
    return transaction.has_undo() ? fire_all(firing, author, kBesideUndo) : Status();
  });
  if (firing.is_over_budget(fired)) return Outcome::kOverBudget;
  GRAFT_TRY(fired);
  return Outcome::kDone;
}

// All triggers get the client's changes, and not those of the triggers before them.
Status BeforeTriggers::fire_all(Firing& firing, const replication::Author& author,
                                graph::GraphTransaction::EventScope scope) {
  graph::GraphTransaction& transaction = firing.transaction;
  transaction.act_for(nullptr);
  // An undo has reverted the triggers' own writes too. A guard may refuse the undo, but no trigger may add to it.
  const bool only_checks = transaction.has_undo() && scope == graph::GraphTransaction::EventScope::kAll;
  std::vector<graph::StoredStatementPtr> triggers;
  TriggerParameters parameters(transaction.view(), firing.setting);
  for (const graph::StoredStatementPtr& stored : transaction.view().catalog_data().stored_statements()) {
    if (stored->guards_commits()) parameters.build_for(*triggers.emplace_back(stored));
  }
  bool has_events = false;
  Status added;
  GRAFT_TRY(transaction.for_each_event(scope, firing.setting.memory_limit().bytes, [&](const graph::Event& event) {
    has_events = true;
    added = parameters.add(event);
    return added.ok() && parameters.needs_entities() && !parameters.is_full();
  }));
  GRAFT_TRY(added);
  if (parameters.is_full()) return graph::too_large_for_triggers();
  if (!has_events) return {};

  transaction.begin_triggers();
  const auto unchanged = only_checks ? std::optional(transaction.savepoint()) : std::nullopt;
  firing.deleted = parameters.deleted();
  for (const graph::StoredStatementPtr& trigger : triggers) {
    Status fired = fire(firing, *trigger, parameters.finish(*trigger, {.author = author.get()}));
    if (!fired.ok() &&
        (firing.is_over_budget(fired) || firing.canceller->cancelled() || is_retryable(fired.error().code)))
      return fired;
    if (fired.ok() && unchanged) transaction.rollback_to(*unchanged);
    if (!firing.has_rejected_data) note_outcome(firing.setting.database->number(), *trigger, fired);
    if (fired.ok()) continue;
    const Error& error = fired.error();
    // The lane recognises a bug by its code, and then discards its fork.
    return Error{error.code == ErrorCode::kInternal ? error.code : ErrorCode::kTriggerFailed,
                 "Error executing triggers {" + trigger->name + "=" +
                     (firing.writer_is_restricted ? cause_for_restricted_writer(*trigger, error) : error.message) +
                     "}"};
  }
  return {};
}

Status BeforeTriggers::fire(Firing& firing, const graph::StoredStatement& trigger, Parameters parameters) {
  if (trigger.state == graph::StoredStatement::State::kCrashed) {
    return Error{ErrorCode::kQuarantined,
                 "The trigger has crashed a member. Writes are refused until an administrator stops, drops or starts "
                 "the trigger."};
  }
  GRAFT_TRY(sessions_->act_as_owner(trigger, &firing.setting));
  const StatementServices& services = sessions_->services();
  StatementRunner::LaneBudget budget;
  if (firing.lane_deadline)
    budget.time = std::max(env::Duration(1), *firing.lane_deadline - services.clock.monotonic());
  Statement statement = sessions_->statement_of(trigger, std::move(parameters), firing.canceller);
  statement.deleted_entities = firing.deleted;
  // The trigger is a part of the writer's transaction, so SHOW TRANSACTIONS does not list this origin.
  RunningTransaction origin(services.transactions, 0, sessions_->origin_of(trigger, firing.setting), nullptr);
  origin.note_database(firing.setting.database->record, false);
  const auto run = StatementRunner::run_whole(firing.setting, std::move(statement), origin, firing.transaction, budget);
  firing.has_rejected_data = run.cause == ErrorCode::kConstraintViolation;
  if (!run.outcome.ok()) return run.outcome.error();
  if (*run.outcome != StatementRunner::Outcome::kDone)
    return Error{ErrorCode::kTimeout, "The trigger is too long for the lane."};
  return {};
}

void BeforeTriggers::note_outcome(graph::DatabaseNo database, const graph::StoredStatement& trigger,
                                  const Status& outcome) {
  if (outcome.ok() && !keeps_successes_) return;
  MutexLock lock(mutex_);
  keeps_successes_ = true;
  outcomes_[{database, trigger.revision}] = outcome;
}

BeforeTriggers::Outcomes BeforeTriggers::take_outcomes(bool keep_successes) {
  MutexLock lock(mutex_);
  keeps_successes_ =
      keep_successes || std::ranges::any_of(outcomes_, [](const auto& each) { return !each.second.ok(); });
  return std::exchange(outcomes_, {});
}

void BeforeTriggers::post(graph::DatabaseNo database, env::Task task) {
  sessions_->services().tenants->of(database).post(std::move(task));
}

}  // namespace graft::server
