#pragma once

#include <memory>
#include <string>
#include <vector>

#include "env/clock.h"

namespace graft::server {

// What an identity provider's token grants. Nothing of it is replicated.
struct ExternalLogin {
  std::vector<std::string> roles;  // sorted; they need not exist
  env::Duration expiry{0};         // since 1970
};

// Whom a login has found.
struct User {
  std::string name;
  bool has_default_password = false;
  std::shared_ptr<const ExternalLogin> external = nullptr;  // null: a user with a record
};

}  // namespace graft::server
