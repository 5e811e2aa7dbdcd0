#include "server/session/session_login.h"

#include <fmt/format.h>

#include "env/subnet.h"
#include "env/trace.h"
#include "env/trace_limited.h"
#include "graph/access/access_records.h"
#include "graph/access/allowed_hosts.h"
#include "replication/members/member_records.h"
#include "server/audit/audit_log.h"
#include "server/auth/client_address.h"
#include "server/auth/users.h"
#include "server/cluster/first_password.h"
#include "server/session/session.h"
#include "server/statement/refusals.h"

namespace graft::server {
namespace {

constexpr size_t kLongestImpersonatedName = 256;  // it reaches errors and the audit log
// A member that applies a client's new password later than this closes its connection.
constexpr env::Duration kTimeToApplyPassword = std::chrono::seconds(5);

bool is_hello(std::string_view message) { return message.size() > 1 && message[1] == '\x01'; }

// peer: "ip:port" or "[ip]:port".
Status check_client_host(const replication::Replica& replica, std::string_view peer) {
  const replication::ReadVersion applied = replica.applied();
  if (!applied.version) return unavailable_error(replica);
  const std::string host = env::ip_of_peer(peer);
  if (graph::is_allowed_host(graph::GraphView(applied.version), host)) return {};
  return Error{ErrorCode::kUnauthorized,
               fmt::format("Logins from {} are not allowed (enable_ip_check): an administrator can call "
                           "dbms.security.addAllowedHosts.",
                           host)};
}

std::string applied_user_record(const replication::Replica& replica, std::string_view user) {
  const replication::ReadVersion applied = replica.applied();
  return applied.version ? graph::GraphView(applied.version).system_record(graph::user_key(user)) : "";
}

}  // namespace

SessionLogin::SessionLogin(Session& session)
    : session_(session), services_(session.services_), channel_(session.channel_) {
  setting_.services = session.services_owner_;
}

void SessionLogin::keep_message(std::string_view message) {
  messages_.version = channel_.version();
  (is_hello(message) ? messages_.hello : messages_.logon) = env::KeptSecret(message);
}

void SessionLogin::log_on(const AuthToken& token) {
  // The member that forwards a client has checked its address.
  if (services_.check_hosts && !session_.forwarded_) {
    const Status allowed = check_client_host(services_.replica, channel_.peer());
    if (!allowed.ok()) {
      env::trace_limited(env::TraceLevel::kWarning, "bolt", "{}: not among the allowed hosts", channel_.peer());
      return confirm_refusal(token, allowed.error(),
                             [this] { return check_client_host(services_.replica, channel_.peer()).ok(); });
    }
  }
  if (services_.check_account && !session_.forwarded_) {
    if (const Status own = services_.check_account(channel_.peer()); !own.ok())
      return session_.fail_and_close(own.error());
  }
  if (services_.disable_auth && !is_created_user(token.principal))
    return log_on_unchecked(token, services_.replica.leader_hint() == 0 || services_.replica.leads_alone());
  const auto checked = [this](Result<User> user) {
    user.ok() ? logged_in(*user) : session_.fail_and_close(user.error());
  };
  if (token.scheme == "bearer" && services_.tokens != nullptr)
    return services_.tokens->verify(token.credentials, client(), await_login(checked));
  if (token.scheme != "basic") {
    return session_.fail_and_close(
        {ErrorCode::kUnauthorized,
         fmt::format("The authentication scheme '{}' is not supported: use 'basic', a user and a password{}.",
                     token.scheme,
                     services_.tokens != nullptr ? ", or 'bearer' and a token"
                     : token.scheme == "bearer"  ? ", or give the server an identity provider (oidc)"
                                                 : "")});
  }
  const auto user_has_changed = [&replica = services_.replica, name = token.principal,
                                 record = applied_user_record(services_.replica, token.principal)] {
    return applied_user_record(replica, name) != record;
  };
  check_password(token, [this, token, user_has_changed](const Result<User>& user) {
    user.ok() ? logged_in(*user) : confirm_refusal(token, user.error(), user_has_changed);
  });
}

std::string SessionLogin::client() const {
  return client_address(channel_.peer(), channel_.web_headers().forwarded_for, services_.trusted_proxies);
}

bool SessionLogin::is_created_user(const std::string& name) const {
  return services_.checks_created_users && name != kDefaultUser &&
         !applied_user_record(services_.replica, name).empty();
}

// With disable_auth. A member that is not known to be current may lack a user who has just been created.
void SessionLogin::log_on_unchecked(const AuthToken& token, bool is_current) {
  const User user{token.principal.empty() ? std::string(kDefaultUser) : token.principal};
  if (services_.checks_created_users && user.name != kDefaultUser && !is_current) {
    auto then = [this, token](const Result<replication::ReadVersion>&) {
      if (is_created_user(token.principal)) log_on(token);
      else log_on_unchecked(token, true);
    };
    return services_.replica.read(
        {.linearizable = true, .timeout = kLeaderWait},
        session_.callback<replication::ReadVersion>(RequestFlow::Wait::kLogin, std::move(then)));
  }
  if (services_.audit != nullptr) services_.audit->write(audit_entry(AuditEvent::kLogin, user.name, client(), "", {}));
  logged_in(user);
}

// Drivers do not retry a refused login, and a member that lags or replays its log may lack the user, the password or
// the allowed host. The member therefore catches up first, and checks the login again if `is_outdated` then holds.
// Without a leader there is no newer state to wait for, so the refusal stands.
void SessionLogin::confirm_refusal(const AuthToken& token, Error refusal, std::function<bool()> is_outdated) {
  if (refusal.code != ErrorCode::kUnauthorized) return session_.fail_and_close(refusal);
  auto then = [this, token, refusal = std::move(refusal),
               is_outdated = std::move(is_outdated)](const Result<replication::ReadVersion>& current) {
    if (is_outdated()) return log_on(token);
    if (current.ok() || services_.replica.status().leader == 0) return session_.fail_and_close(refusal);
    session_.fail_and_close(
        {ErrorCode::kUnavailable,
         "This member could not verify the login, and may lack the latest changes to users. Check the user "
         "name and the password, then try again or connect to another member."});
  };
  services_.replica.read({.linearizable = true, .timeout = 2 * kLeaderWait},
                         session_.callback<replication::ReadVersion>(RequestFlow::Wait::kLogin, std::move(then)));
}

// The user's password has been set since the login. If it is the same again, the request goes on.
void SessionLogin::renew(Request request) {
  if (session_.state_ != Session::State::kReady) return session_.fail_and_close(login_expired_error());
  const Result<Request> login =
      decode_request((messages_.version.has_logon() ? messages_.logon : messages_.hello).view(), messages_.version);
  GRAFT_CHECK(login.ok());
  const auto* hello = std::get_if<HelloRequest>(&*login);
  const AuthToken& token = hello != nullptr && hello->auth ? *hello->auth : std::get<LogonRequest>(*login).auth;
  check_password(token, [this, waiting = std::make_shared<Request>(std::move(request))](const Result<User>& user) {
    if (!user.ok() || !take_identity().ok()) return session_.fail_and_close(login_expired_error());
    expired_ = false;
    setting_.password_expired = user->has_default_password && services_.require_password_change;
    session_.handle_decoded(std::move(*waiting), true);
  });
}

// Notes the stamp of the password that it compares with. Closes the connection if there are no users to ask.
void SessionLogin::check_password(const AuthToken& token, std::function<void(Result<User>)> then) {
  const replication::ReadVersion version = services_.replica.applied();
  if (!version.version) return session_.fail_and_close(unavailable_error(services_.replica));
  const graph::GraphView view(version.version);
  std::string record = view.system_record(graph::user_key(token.principal));
  // Before the cluster's first entry is applied there are no users yet: when the cluster is founded, and when a founder
  // without a later checkpoint restarts and replays its log. Do not report that as a wrong password.
  if (record.empty() && replication::cluster_record(view).id.empty())
    return session_.fail_and_close(unavailable_error(services_.replica));
  if (services_.first_password != nullptr && services_.first_password->is_being_replaced(view))
    return session_.fail_and_close({ErrorCode::kUnavailable, "The first password is being set. Try again."});
  password_stamp_ = password_stamp(record);
  auto wanted = [presence = std::weak_ptr(presence_)] { return !presence.expired(); };
  LoginAttempt attempt{token.principal, token.credentials, std::move(record),
                       client(),        std::move(wanted), await_login(std::move(then))};
  if (services_.check_public_password && !session_.forwarded_ && token.credentials.view() == kDefaultPassword) {
    const Status allowed = services_.check_public_password(channel_.peer(), channel_.web_headers());
    if (!allowed.ok()) attempt.refusal = allowed.error();
  }
  if (attempt.client != channel_.peer() && !is_configured_proxy(channel_.peer(), services_.trusted_proxies))
    attempt.unverified_proxy = channel_.peer();
  services_.authenticator.check(std::move(attempt));
}

// The callback is for any role, and does not keep a session whose client is gone.
std::function<void(Result<User>)> SessionLogin::await_login(std::function<void(Result<User>)> then) {
  return [weak = std::weak_ptr(session_.self()), number = session_.begin_wait(RequestFlow::Wait::kLogin),
          &io = services_.io, then = std::move(then)](Result<User> user) {
    io.post([weak, number, then, user = std::move(user)] {
      const std::shared_ptr<Session> session = weak.lock();
      if (session == nullptr || !session->end_wait(number)) return;
      session->go_on([&] { then(user); });
    });
  };
}

// A transaction that has begun goes on.
bool SessionLogin::has_expired_token() const {
  return setting_.external != nullptr && session_.state_ == Session::State::kReady &&
         setting_.external->expiry <= services_.clock.wall();
}

void SessionLogin::logged_in(User user) {
  if (services_.first_password != nullptr && user.has_default_password && user.name == kDefaultUser)
    services_.first_password->note_public_login();
  setting_.user = std::move(user.name);
  setting_.external = std::move(user.external);
  setting_.format = session_.format_;
  setting_.is_tugraph_client = session_.driver_.is_tugraph_client;
  setting_.client = client();
  setting_.password_expired = user.has_default_password && services_.require_password_change;
  if (const Status taken = take_identity(); !taken.ok()) return session_.fail_and_close(taken.error());
  renew_member_clients();
  session_.logged_in();
}

// Follows each check of a password, since the name may belong to another user than at the last check.
Status SessionLogin::take_identity() {
  if (!services_.disable_auth || password_stamp_ != 0) {
    const replication::ReadVersion applied = services_.replica.applied();
    if (!applied.version) return unavailable_error(services_.replica);
    const graph::GraphView newest(applied.version);
    if (password_stamp(newest.system_record(graph::user_key(setting_.user))) != password_stamp_)
      return login_expired_error();  // while its password was checked
    setting_.rights = setting_.rights_in(graph::kDefaultDatabase, newest);
  }
  listed_.emplace(services_.connections, OpenConnection{session_.number_,
                                                        services_.clock.wall(),
                                                        {setting_.identity(), setting_.user},
                                                        session_.user_agent_,
                                                        setting_.client});
  return {};
}

// A statement that sets a password has taken effect.
void SessionLogin::gave_password() {
  const replication::ReadVersion applied = services_.replica.applied();
  if (!applied.version || password_stamp_ == 0) return;
  const uint64_t now = password_stamp(graph::GraphView(applied.version).system_record(graph::user_key(setting_.user)));
  if (now != password_stamp_) setting_.password_expired = false;
  password_stamp_ = now;
}

void SessionLogin::gave_password_to_leader() {
  new_password_until_ = services_.clock.monotonic() + kTimeToApplyPassword;
}

void SessionLogin::renew_member_clients() {
  if (members_ != nullptr) members_->hang_up();
  members_ = std::make_shared<MemberClients>(session_.services_owner_, client(), messages_, impersonated_);
  setting_.members = members_;
  if (services_.workers_can_wait) setting_.other_members = members_;
}

// Only notes the wish. The privilege is checked wherever a statement takes its rights.
Status SessionLogin::impersonate(const std::string& user) {
  const std::string_view other = user == setting_.user ? std::string_view() : user;
  if (other == impersonated_) return {};
  if (setting_.rights == nullptr)
    return Error{ErrorCode::kForbidden, "Impersonation needs authentication, and this server runs with disable_auth."};
  if (other.size() > kLongestImpersonatedName)
    return Error{ErrorCode::kForbidden, "Cannot impersonate that user: no user has so long a name."};
  impersonated_ = other;
  renew_member_clients();
  return {};
}

// The setting of the next statement or transaction.
StatementSetting SessionLogin::setting_for_work() const {
  StatementSetting setting = setting_;
  const bool may_change = new_password_until_ > env::Duration(0) && new_password_until_ > services_.clock.monotonic();
  setting.password_stamp = may_change ? 0 : password_stamp_;
  if (!impersonated_.empty()) setting.impersonator = std::exchange(setting.user, impersonated_);
  return setting;
}

// Those with which a statement has run. The session keeps only its own user's.
void SessionLogin::note_rights(const std::shared_ptr<const graph::AccessRights>& rights) {
  if (impersonated_.empty()) setting_.rights = rights;
  home_database_ = rights == nullptr ? graph::kDefaultDatabase : std::string_view(rights->home_database());
}

bool SessionLogin::expire_if_outdated(const std::function<uint64_t(const std::string& user)>& stamp_of) {
  if (password_stamp_ == 0 || expired_) return false;
  const uint64_t now = stamp_of(setting_.user);
  if (now == password_stamp_) return false;
  if (std::exchange(new_password_until_, {}) > services_.clock.monotonic()) {
    password_stamp_ = now;
    return false;
  }
  env::trace(env::TraceLevel::kInfo, "bolt", "{}: the login ends: the password of {} has been changed", channel_.peer(),
             setting_.user);
  expired_ = true;
  return true;
}

void SessionLogin::log_off() {
  expired_ = false;
  impersonated_.clear();
  password_stamp_ = 0;
  if (members_ != nullptr) std::exchange(members_, nullptr)->hang_up();
  listed_.reset();
  setting_.user.clear();
  setting_.external = nullptr;
  setting_.rights = nullptr;
}

void SessionLogin::close() {
  presence_ = nullptr;
  if (members_ != nullptr) std::exchange(members_, nullptr)->hang_up();
  listed_.reset();
}

}  // namespace graft::server
