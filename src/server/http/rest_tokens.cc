#include "server/http/rest_tokens.h"

#include <fmt/format.h>

#include <algorithm>

#include "graph/access/access_records.h"
#include "server/auth/users.h"
#include "server/http/http_session.h"

namespace graft::server {

std::optional<UserState> user_state(const storage::VersionRef& version, const std::string& user, bool disable_auth) {
  if (!version) return std::nullopt;
  const std::string record = graph::GraphView(version).system_record(graph::user_key(user));
  const std::optional<graph::UserRecord> known = graph::decode_user(record);
  if (!known) return UserState{.is_admin = disable_auth};
  return UserState{password_stamp(record), known->suspended, std::ranges::contains(known->roles, graph::kAdminRole)};
}

std::string RestTokens::random_text(int words) {
  std::string text;
  for (int i = 0; i < words; ++i) text += fmt::format("{:016x}", random_.next());
  return text;
}

// If the password has changed since the session's check, the next request fails to log in, which ends the token.
std::string RestTokens::issue(const std::string& user, std::string_view password) {
  const uint64_t stamp = lookup_(user).value_or(UserState()).password_stamp;
  // All tokens of a user share one copy of the password.
  const RestLogin* earlier = logins_.newest_of(user);
  const bool shares = earlier != nullptr && sha256_digest(earlier->password.view()) == sha256_digest(password);
  return add({user, shares ? earlier->password : env::KeptSecret(password), stamp, clock_.monotonic(), random_text(2)});
}

std::string RestTokens::add(RestLogin login) {
  const std::string token = random_text(4), user = login.user;
  logins_.add(user, sha256_digest(token), std::move(login), clock_.monotonic() + kLifetime);
  return token;
}

bool RestTokens::has_ended(const RestLogin& login) const {
  const std::optional<UserState> now = lookup_(login.user);
  return now && (now->suspended || now->password_stamp != login.password_stamp);
}

Result<RestLogin> RestTokens::find(std::string_view token) {
  const std::string digest = sha256_digest(token);
  if (const RestLogin* login = logins_.find(digest); login != nullptr && !has_ended(*login)) return *login;
  logins_.erase(digest);
  return Error{ErrorCode::kUnauthorized,
               "The token is missing, has ended, or belongs to another member. Get one from POST /login, and send it "
               "in the header 'Authorization: Bearer TOKEN'."};
}

Result<std::string> RestTokens::refresh(std::string_view token) {
  GRAFT_TRY_ASSIGN(RestLogin login, find(token));
  if (clock_.monotonic() - login.time >= kLifetime)
    return Error{ErrorCode::kUnauthorized, "A token can be refreshed only within 24 hours of the login. Log in again."};
  revoke(token);
  return add(std::move(login));
}

void RestTokens::revoke(std::string_view token) { logins_.erase(sha256_digest(token)); }

void RestTokens::sweep() {
  logins_.sweep(clock_.monotonic(), [this](const RestLogin& login) { return has_ended(login); });
}

}  // namespace graft::server
