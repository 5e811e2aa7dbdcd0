#include "server/auth/user_rights.h"

#include "storage/damage.h"

namespace graft::server {

std::shared_ptr<const graph::AccessRights> UserRights::of(const std::string& user, const ExternalLogin* external,
                                                          const graph::GraphView& newest, std::string_view database) {
  const std::vector<std::string>* roles = external == nullptr ? nullptr : &external->roles;
  // No database or role has a colon in its name. Two tokens of one user may differ in their roles.
  std::string key = std::string(database) + (roles == nullptr ? "" : ":+");
  for (size_t i = 0; roles != nullptr && i < roles->size(); ++i) key.append((*roles)[i]).append("+");
  key.append(roles == nullptr ? "::" : ":").append(user);
  {
    MutexLock lock(mutex_);
    if (const auto known = known_.find(key); known != known_.end() && known->second->hold_in(newest))
      return known->second;
  }
  // A user may have privileges in thousands of databases, so the rights in all of them share one list.
  auto read = database == graph::kDefaultDatabase
                  ? std::make_shared<graph::AccessRights>(newest, user, database, roles)
                  : std::make_shared<graph::AccessRights>(*of(user, external, newest), database);
  // A denial on a damaged page reads as absent, and these rights would still hold after healing. So it gets nobody's.
  if (storage::is_damaged(newest.version())) return std::make_shared<graph::AccessRights>(newest, "", database);
  MutexLock lock(mutex_);
  if (known_.size() >= kMost && !known_.contains(key)) known_.erase(known_.begin());
  return known_[key] = std::move(read);
}

}  // namespace graft::server
