#include "server/auth/user_rights.h"

namespace graft::server {

std::shared_ptr<const graph::AccessRights> UserRights::of(const std::string& user, const graph::GraphView& newest,
                                                          std::string_view database) {
  const std::string key = std::string(database) + ':' + user;  // no database has a colon in its name
  MutexLock lock(mutex_);
  if (known_.size() >= kMost && !known_.contains(key)) known_.erase(known_.begin());
  std::shared_ptr<const graph::AccessRights>& rights = known_[key];
  if (rights == nullptr || !rights->hold_in(newest))
    rights = std::make_shared<graph::AccessRights>(newest, user, database);
  return rights;
}

}  // namespace graft::server
