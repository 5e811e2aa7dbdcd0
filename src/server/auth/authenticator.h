#pragma once

// Verifies passwords. The first check is slow (argon2, on dedicated threads). A keyed hash is then cached for a few
// minutes, so reconnecting after a failover is cheap. Logins with the same user and password share one check, as do all
// unknown user names. The reply delay grows with each wrong password.

#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/result.h"
#include "base/secret.h"
#include "env/clock.h"
#include "env/random.h"
#include "env/task_runner.h"
#include "server/auth/user.h"

namespace graft::server {

class AuditLog;

struct LoginAttempt {
  std::string name;
  Secret password;
  std::string record;  // the user's system record; empty: there is no such user
  std::string client;  // its address, with or without the port
  // Both are called on any role.
  std::function<bool()> wanted;  // false: the client has disconnected; skip the check
  // Errors: kUnauthorized, after a delay that doubles with each wrong password of this (user, host) up
  // to 2 s; kAuthRateLimit when too many passwords wait to be checked.
  std::function<void(Result<User>)> done;
  std::optional<Error> refusal = std::nullopt;  // the answer without a check, if this client may not use this password
  // The peer that has forwarded `client`, if nobody has configured it as a proxy. It may pass on a forged address.
  std::string unverified_proxy = {};
};

// One for all io roles, so that its limits hold for the server. Must outlive its posted tasks: stop the runners first.
class Authenticator {
 public:
  // io: the role that owns its state. hashing: a dedicated runner that runs up to `max_at_once` tasks at a time. audit:
  // where logins are recorded; may be null.
  Authenticator(env::Clock& clock, env::Random& random, env::TaskRunner& io, env::TaskRunner& hashing,
                size_t max_at_once = 1, AuditLog* audit = nullptr);

  void check(LoginAttempt attempt);  // any role

 private:
  struct Check {      // verification of one password
    std::string key;  // the password's keyed hash; empty: unknown user
    std::string source;
    std::vector<LoginAttempt> attempts;
    bool running = false;
  };
  struct Source {  // a (user, host) that has sent wrong passwords
    uint32_t failures = 0;
    env::Duration last_failure{0};
    env::Duration next_check{0};  // earliest time allowed
  };
  using Checks = std::list<Check>;

  void admit(LoginAttempt attempt);
  void report_outcome(LoginAttempt* attempt);
  bool join(const std::string& key, LoginAttempt& attempt);
  bool may_tell_apart(const LoginAttempt& attempt) const;
  bool has_room_for(const std::string& source) const;
  void start_waiting();
  void start(Checks::iterator check);
  void finish(Checks::iterator check, bool right);
  env::Duration note_failure(const std::string& source);
  bool remembered(const std::string& key);
  std::string keyed_hash(const LoginAttempt& attempt) const;

  env::Clock& clock_;
  env::TaskRunner& io_;
  env::TaskRunner& hashing_;
  const size_t max_at_once_;
  AuditLog* const audit_;
  const std::shared_ptr<unsigned char> key_;  // for the keyed hash; on OpenSSL's heap, so not in core files
  std::unordered_map<std::string, env::Duration> verified_;  // keyed hash -> expiry time
  std::map<std::string, Source> sources_;
  Checks checks_;  // oldest first
  size_t running_ = 0;
};

}  // namespace graft::server
