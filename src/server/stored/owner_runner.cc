#include "server/stored/owner_runner.h"

#include <absl/cleanup/cleanup.h>

#include "graph/access/access_records.h"
#include "replication/commit/write_limits.h"
#include "server/statement/admission.h"
#include "server/statement/containment.h"
#include "server/statement/refusals.h"

namespace graft::server {
namespace {

Result<Prepared> plan_stored_text(cypher::QueryEngine& engine, const StatementSetting& setting,
                                  const Statement& statement, const graph::GraphView& view, env::Duration time) {
  if (Prepared known = engine.find_prepared(statement.text, view)) return known;
  const auto planning = std::make_shared<cypher::Planning>(execution_options(setting, statement, view, nullptr, time));
  statement.canceller->attach(planning);
  auto planned = engine.prepare(statement.text, view, planning.get());
  if (const auto* error = std::get_if<cypher::QueryError>(&planned)) return to_error(*error);
  return std::get<Prepared>(std::move(planned));
}

Result<graph::Value> first_value_of_all_rows(cypher::Execution& execution) {
  constexpr size_t kRowsAtOnce = 1024;
  std::optional<graph::Value> first;
  for (bool done = false; !done;) {
    GRAFT_TRY_ASSIGN(cypher::RowBatch batch, execution.next(kRowsAtOnce, &done));
    if (!first && !batch.values.empty()) first = batch.values.front();
    if (done) break;
    // The batch counts as the statement's memory until it is freed within the statement.
    GRAFT_TRY(execution.run_within([&] {
      batch = {};
      return Status();
    }));
  }
  return first.value_or(graph::Value());
}

}  // namespace

void OwnerRunner::attach(std::shared_ptr<const StatementServices> services, bool has_logins) {
  GRAFT_CHECK(!ready_);
  services_ = std::move(services);
  has_logins_ = has_logins;
  ready_ = true;
}

void OwnerRunner::shut_down() {
  MutexLock lock(mutex_);
  shut_down_ = true;
  for (const std::shared_ptr<Canceller>& canceller : running_) canceller->cancel();
}

Result<StatementSetting> OwnerRunner::setting_in(const graph::GraphView& view) const {
  GRAFT_CHECK(ready_);
  std::optional<graph::DatabaseRecord> database = graph::database_of(view);
  if (!database) return graph::dropped_database();
  return StatementSetting{.services = services_,
                          .database = std::make_shared<DatabaseChoice>(DatabaseChoice{.record = *std::move(database)})};
}

std::string OwnerRunner::present_name(const graph::StoredStatement& stored, const graph::GraphView& newest) {
  MutexLock lock(mutex_);
  if (const Sum128 version = graph::access_version(newest); std::exchange(users_version_, version) != version)
    names_.clear();
  const auto [known, is_new] = names_.try_emplace(stored.owner_identity);
  if (is_new) known->second = graph::user_with_identity(newest, stored.owner_identity).value_or("");
  return known->second;
}

Status OwnerRunner::act_as_owner(const graph::StoredStatement& stored, StatementSetting* setting) {
  setting->user = stored.owner_name;
  if (!has_logins_) return {};
  const replication::ReadVersion applied = services_->replica.applied();
  if (!applied.version) return unavailable_error(services_->replica);
  const graph::GraphView newest(applied.version);
  setting->rights = setting->rights_in(setting->database->name(), newest);
  if (setting->rights->identity() != stored.owner_identity) {
    setting->user = present_name(stored, newest);
    setting->rights = setting->rights_in(setting->database->name(), newest);
  }
  const graph::AccessRights& rights = *setting->rights;
  const auto refuse = [&](const char* why) {
    return Error{ErrorCode::kUnauthorized, "The owner of the " + stored.title() + why +
                                               ". Restore that user's rights, or install it again as another user."};
  };
  if (!rights.is_active()) return refuse(" has been dropped or suspended");
  if (!rights.unlimited() && !rights.check_access().ok()) return refuse(" has no access to the database");
  if (stored.kind == graph::StoredStatement::Kind::kTrigger &&
      (rights.read_access() != nullptr || !rights.administers_database()))
    return refuse(" has to administer the database and to read its whole graph");
  return {};
}

Result<graph::Value> OwnerRunner::run(const StatementSetting& setting, Statement statement,
                                      graph::GraphTransaction& transaction, const Options& options) {
  if (!services_->quarantine->empty())
    GRAFT_TRY(check_quarantine(setting, cypher::statement_fingerprint(statement.text)));
  statement.timeout = services_->limits.transaction_timeout;
  GRAFT_TRY(admit_to_tenant(setting, &statement));
  transaction.act_for(setting.limits());
  {
    MutexLock lock(mutex_);
    if (shut_down_) statement.canceller->cancel();
    running_.insert(statement.canceller);
  }
  const absl::Cleanup leave = [&] {
    statement.canceller->detach();
    transaction.limit_cost(std::nullopt);
    MutexLock lock(mutex_);
    running_.erase(statement.canceller);
  };
  return with_memory_errors([&] { return plan_and_execute(setting, statement, transaction, options); });
}

Result<graph::Value> OwnerRunner::plan_and_execute(const StatementSetting& setting, const Statement& statement,
                                                   graph::GraphTransaction& transaction, const Options& options) const {
  cypher::QueryEngine& engine = services_->engine.for_entity_parameters();
  const graph::GraphView& view = transaction.view();
  const env::Duration time = options.lane_time.value_or(env::Duration(0));
  GRAFT_TRY_ASSIGN(const Prepared prepared, plan_stored_text(engine, setting, statement, view, time));
  // The installation has checked this, but a restored backup may hold any text.
  if (prepared->effects().changes_records() || prepared->type() == cypher::QueryType::kSchema)
    return Error{ErrorCode::kForbidden, "A trigger or job can change only nodes and relationships."};
  if (options.lane_time) {
    if (prepared->expects_large_write() || prepared->running_time().writes_too_long())
      return Error{ErrorCode::kTimeout, "The statement is too long for the lane."};
    transaction.limit_cost(replication::kLaneCost);
  }
  const env::Duration begun = services_->clock.monotonic();
  Result<graph::Value> result = run_contained(setting, statement.text, *prepared, [&] {
    cypher::ExecutionOptions inputs = execution_options(setting, statement, view, &transaction, time);
    inputs.brief = options.lane_time.has_value();
    inputs.deleted_entities = options.deleted;
    const std::shared_ptr<cypher::Execution> execution = engine.start(prepared, view, &transaction, std::move(inputs));
    statement.canceller->attach(execution);
    return first_value_of_all_rows(*execution);
  });
  prepared->running_time().note_write(services_->clock.monotonic() - begun > replication::kLaneTime);
  return result;
}

}  // namespace graft::server
