#pragma once

#include <memory>
#include <string>
#include <unordered_map>

#include "base/mutex.h"
#include "graph/access/access_rights.h"
#include "server/auth/user.h"

namespace graft::server {

// The rights of logged-in users, shared by their sessions. Thread-safe.
class UserRights {
 public:
  // The user's rights in a database, as of `newest`. external: of a user who has logged in by a token; else null.
  std::shared_ptr<const graph::AccessRights> of(const std::string& user, const ExternalLogin* external,
                                                const graph::GraphView& newest,
                                                std::string_view database = graph::kDefaultDatabase);

 private:
  static constexpr size_t kMost = 32'768;  // pairs of a user and a database
  Mutex mutex_;
  std::unordered_map<std::string, std::shared_ptr<const graph::AccessRights>> known_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace graft::server
