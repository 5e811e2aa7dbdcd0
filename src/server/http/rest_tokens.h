#pragma once

// The tokens of TuGraph's REST calls. A token stands for a user and a password, with which each request logs in to its
// session, so all rules for logins hold for tokens too. Tokens live in one member's memory. Io role.

#include <functional>
#include <optional>
#include <string>

#include "base/result.h"
#include "env/clock.h"
#include "env/kept_secret.h"
#include "env/random.h"
#include "graph/read/view.h"
#include "server/http/user_entries.h"

namespace graft::server {

struct UserState {
  uint64_t password_stamp = 0;  // 0: there is no such user
  bool suspended = false;
  bool is_admin = false;
};
// Nothing: the member has no version yet. Without authentication, a user who has no record is an administrator.
std::optional<UserState> user_state(const storage::VersionRef& version, const std::string& user, bool disable_auth);

// Survives the refreshing of its token.
struct RestLogin {
  std::string user;
  env::KeptSecret password;
  uint64_t password_stamp = 0;
  env::Duration time{0};  // monotonic
  std::string id;         // random, and no secret
};

class RestTokens {
 public:
  using UserLookup = std::function<std::optional<UserState>(const std::string& user)>;
  static constexpr env::Duration kLifetime = std::chrono::hours(24);
  static constexpr size_t kMaxOfUser = 10'000, kMaxInAll = 100'000;

  RestTokens(const env::Clock& clock, env::Random& random, UserLookup lookup)
      : clock_(clock), random_(random), lookup_(std::move(lookup)) {}

  // Returns a new token. A session must have accepted the password.
  std::string issue(const std::string& user, std::string_view password);
  // kUnauthorized: the token is unknown, or has ended.
  Result<RestLogin> find(std::string_view token);
  // Ends the token, and returns its successor.
  Result<std::string> refresh(std::string_view token);
  void revoke(std::string_view token);
  bool is_admin(const std::string& user) const { return lookup_(user).value_or(UserState()).is_admin; }

  // Call periodically. Ends the tokens that have expired, or whose users have changed.
  void sweep();
  bool empty() const { return logins_.empty(); }

 private:
  std::string add(RestLogin login);
  bool has_ended(const RestLogin& login) const;
  std::string random_text(int words);

  const env::Clock& clock_;
  env::Random& random_;
  const UserLookup lookup_;
  UserEntries<RestLogin> logins_{kMaxOfUser, kMaxInAll};  // by the digests of their tokens
};

}  // namespace graft::server
