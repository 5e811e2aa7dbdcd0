#pragma once

#include <atomic>
#include <map>
#include <set>

#include "graph/catalog/stored_statement.h"
#include "server/statement/statement.h"

namespace graft::server {

// Runs the text of a trigger or job with its owner's present rights, under its database's limits. Thread-safe.
class OwnerRunner {
 public:
  // The replica starts before the server's other services. Call once; only is_ready() may be called earlier.
  void attach(std::shared_ptr<const StatementServices> services, bool has_logins);
  bool is_ready() const { return ready_; }
  const StatementServices& services() const { return *services_; }
  // Ends all present and future runs, so that the workers can stop.
  void shut_down();

  // A setting without a user, in the view's database.
  Result<StatementSetting> setting_in(const graph::GraphView& view) const;
  // Fails with kUnauthorized if the owner has been dropped or suspended, or lacks the rights that any run needs.
  Status act_as_owner(const graph::StoredStatement& stored, StatementSetting* setting);

  struct Options {
    const graph::DeletedEntities* deleted = nullptr;
    std::optional<env::Duration> lane_time;  // set on the lane: a run that needs longer fails with kTimeout
  };
  // Runs the statement to its end, and returns the first value of its result, or null. The transaction keeps the rights
  // of `setting`.
  Result<graph::Value> run(const StatementSetting& setting, Statement statement, graph::GraphTransaction& transaction,
                           const Options& options);

 private:
  Result<graph::Value> plan_and_execute(const StatementSetting& setting, const Statement& statement,
                                        graph::GraphTransaction& transaction, const Options& options) const;
  std::string present_name(const graph::StoredStatement& stored, const graph::GraphView& newest);

  std::shared_ptr<const StatementServices> services_;
  bool has_logins_ = true;
  std::atomic<bool> ready_{false};

  Mutex mutex_;
  bool shut_down_ ABSL_GUARDED_BY(mutex_) = false;
  std::set<std::shared_ptr<Canceller>> running_ ABSL_GUARDED_BY(mutex_);
  Sum128 users_version_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, std::string> names_ ABSL_GUARDED_BY(mutex_);  // by identity; empty if the user was dropped
};

}  // namespace graft::server
