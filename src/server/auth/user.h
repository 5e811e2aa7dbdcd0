#pragma once

#include <memory>
#include <string>
#include <vector>

#include "env/clock.h"

namespace graft::server {

// The roles that an identity provider's token grants, and the token's expiry. Not replicated.
struct ExternalLogin {
  std::vector<std::string> roles;  // sorted; may name roles that do not exist
  env::Duration expiry{0};         // since 1970
};

// An authenticated user.
struct User {
  std::string name;
  bool has_default_password = false;
  std::shared_ptr<const ExternalLogin> external = nullptr;  // null for a local user
};

}  // namespace graft::server
