#pragma once

#include <atomic>
#include <map>
#include <vector>

#include "graph/catalog/stored_statement.h"
#include "server/statement/statement.h"

namespace graft::server {

// Gives a trigger or job the things that a session gives a client's statement: a setting with the owner's current
// privileges, an origin, and an end when the server stops. Thread-safe.
class OwnerSessions {
 public:
  // The replica starts before the server's other services. Call once; only is_ready() may be called earlier.
  void attach(std::shared_ptr<const StatementServices> services, bool has_logins, bool checks_created_users);
  bool is_ready() const { return ready_; }
  const StatementServices& services() const { return *services_; }
  // Ends all present and future runs, so that the workers can stop.
  void shut_down();

  // A setting without a user, in the view's database.
  Result<StatementSetting> setting_in(const graph::GraphView& view) const;
  // Fails with kUnauthorized if the owner has been dropped or suspended, or lacks the rights that any run needs.
  Status act_as_owner(const graph::StoredStatement& stored, StatementSetting* setting);

  // `setting` has been through act_as_owner().
  TransactionOrigin origin_of(const graph::StoredStatement& stored, const StatementSetting& setting) const;
  // A statement with the server's time limit. shut_down() reaches the canceller.
  Statement statement_of(const graph::StoredStatement& stored, Parameters parameters,
                         std::shared_ptr<Canceller> canceller);

 private:
  std::string present_name(const graph::StoredStatement& stored, const graph::GraphView& newest);

  std::shared_ptr<const StatementServices> services_;
  bool has_logins_ = true;
  bool checks_created_users_ = false;  // see SessionOptions
  std::atomic<bool> ready_{false};

  Mutex mutex_;
  bool shut_down_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<std::weak_ptr<Canceller>> running_ ABSL_GUARDED_BY(mutex_);
  Sum128 users_version_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, std::string> names_ ABSL_GUARDED_BY(mutex_);  // by identity; empty if the user was dropped
};

}  // namespace graft::server
