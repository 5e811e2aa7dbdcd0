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
  MutexLock lock(mutex_);
  if (known_.size() >= kMost && !known_.contains(key)) known_.erase(known_.begin());
  std::shared_ptr<const graph::AccessRights>& rights = known_[key];
  if (rights != nullptr && rights->hold_in(newest)) return rights;
  auto read = std::make_shared<graph::AccessRights>(newest, user, database, roles);
  // A denial on a damaged page reads as absent, and these rights would still hold after healing. So it gets nobody's.
  if (storage::is_damaged(newest.version())) return std::make_shared<graph::AccessRights>(newest, "", database);
  return rights = std::move(read);
}

}  // namespace graft::server
