#include "server/stored/owner_sessions.h"

#include "graph/access/owner.h"
#include "server/statement/refusals.h"

namespace graft::server {

void OwnerSessions::attach(std::shared_ptr<const StatementServices> services, bool has_logins,
                           bool checks_created_users) {
  GRAFT_CHECK(!ready_);
  services_ = std::move(services);
  has_logins_ = has_logins;
  checks_created_users_ = checks_created_users;
  ready_ = true;
}

void OwnerSessions::shut_down() {
  MutexLock lock(mutex_);
  shut_down_ = true;
  for (const std::weak_ptr<Canceller>& running : running_) {
    if (const std::shared_ptr<Canceller> canceller = running.lock()) canceller->cancel();
  }
}

Result<StatementSetting> OwnerSessions::setting_in(const graph::GraphView& view) const {
  GRAFT_CHECK(ready_);
  std::optional<graph::DatabaseRecord> database = graph::database_of(view);
  if (!database) return graph::dropped_database();
  return StatementSetting{.services = services_,
                          .database = std::make_shared<DatabaseChoice>(DatabaseChoice{.record = *std::move(database)}),
                          .is_stored = true};
}

std::string OwnerSessions::present_name(const graph::StoredStatement& stored, const graph::GraphView& newest) {
  MutexLock lock(mutex_);
  if (const Sum128 version = graph::access_version(newest); std::exchange(users_version_, version) != version)
    names_.clear();
  const auto [known, is_new] = names_.try_emplace(stored.owner_identity);
  if (is_new) known->second = graph::Owner::of(stored).current_name(newest).value_or("");
  return known->second;
}

Status OwnerSessions::act_as_owner(const graph::StoredStatement& stored, StatementSetting* setting) {
  setting->user = stored.owner_name;
  setting->client = stored.title();
  // A client that has not logged in has its name as its identity.
  if (!has_logins_ &&
      (!checks_created_users_ || stored.owner_identity.empty() || stored.owner_identity == stored.owner_name))
    return {};
  const replication::ReadVersion applied = services_->replica.applied();
  if (!applied.version) return unavailable_error(services_->replica);
  const graph::GraphView newest(applied.version);
  setting->rights = setting->rights_in(setting->database->name(), newest);
  const graph::Owner owner = graph::Owner::of(stored);
  if (!owner.is(*setting->rights)) {
    setting->user = present_name(stored, newest);
    setting->rights = setting->rights_in(setting->database->name(), newest);
  }
  return graph::check_owner_may_run(stored, owner.is(*setting->rights) ? setting->rights.get() : nullptr);
}

TransactionOrigin OwnerSessions::origin_of(const graph::StoredStatement& stored,
                                           const StatementSetting& setting) const {
  const bool is_job = stored.kind == graph::StoredStatement::Kind::kJob;
  return {.user = setting.user,
          .metadata = {{is_job ? "graft.job" : "graft.trigger",
                        graph::Value::string(is_job ? graph::JobOptions::of(stored).name : stored.name)}},
          .wall = services_->clock.wall(),
          .monotonic = services_->clock.monotonic(),
          .identity = setting.identity()};
}

Statement OwnerSessions::statement_of(const graph::StoredStatement& stored, Parameters parameters,
                                      std::shared_ptr<Canceller> canceller) {
  {
    MutexLock lock(mutex_);
    if (shut_down_) canceller->cancel();
    std::erase_if(running_, [&](const auto& other) { return other.expired() || other.lock() == canceller; });
    running_.push_back(canceller);
  }
  return {.text = stored.text,
          .parameters = std::move(parameters),
          .timeout = services_->limits.transaction_timeout,
          .canceller = std::move(canceller)};
}

}  // namespace graft::server
