#pragma once

// The login of one Bolt connection: checks credentials, follows changes of the password, and knows on whose behalf
// statements run. Runs on the connection's io role.

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "server/auth/user.h"
#include "server/bolt/channel.h"
#include "server/cluster/member_clients.h"

namespace graft::server {

class Session;
struct SessionServices;

class SessionLogin {
 public:
  // `session` owns this object. Its services and its channel must have been constructed.
  explicit SessionLogin(Session& session);

  // Keeps a raw HELLO or LOGON, with which this member logs in to other members on the client's behalf.
  void keep_message(std::string_view message);
  const ClientLogin& messages() const { return messages_; }
  // Ends with Session::logged_in(), or closes the connection.
  void log_on(const AuthToken& token);
  void log_off();
  std::string client() const;  // the client's address, as a trusted proxy reports it if there is one
  void close();

  // Returns true if the login expires now, because another session has changed the user's password.
  bool expire_if_outdated(const std::function<uint64_t(const std::string& user)>& stamp_of);
  bool has_expired() const { return expired_; }
  // Checks the credentials of an expired login again. If they are still valid, the session handles `request`.
  void renew(Request request);
  bool has_expired_token() const;
  // A statement of this session has set a password: on this member, or on the leader.
  void gave_password();
  void gave_password_to_leader();
  uint64_t stamp() const { return password_stamp_; }

  Status impersonate(const std::string& user);
  const std::string& impersonated() const { return impersonated_; }  // empty: nobody
  const StatementSetting& setting() const { return setting_; }       // of the user who has logged in
  StatementSetting setting_for_work() const;
  void note_rights(const std::shared_ptr<const graph::AccessRights>& rights);
  const std::string& home_database() const { return home_database_; }  // according to the rights that were last noted

 private:
  bool is_created_user(const std::string& name) const;
  void log_on_unchecked(const AuthToken& token, bool is_current);
  void confirm_refusal(const AuthToken& token, Error refusal, std::function<bool()> is_outdated);
  void check_password(const AuthToken& token, std::function<void(Result<User>)> then);
  std::function<void(Result<User>)> await_login(std::function<void(Result<User>)> then);
  void logged_in(User user);
  void renew_member_clients();
  Status take_identity();

  Session& session_;
  SessionServices& services_;
  const BoltChannel& channel_;
  // The authenticator, on its own role, skips the password of a client that has left: it sees this object expire.
  std::shared_ptr<void> presence_ = std::make_shared<bool>();
  ClientLogin messages_;
  StatementSetting setting_;
  std::optional<ConnectionRegistry::Entry> listed_;  // while the client is logged in
  uint64_t password_stamp_ = 0;                      // 0: there was no login
  bool expired_ = false;
  env::Duration new_password_until_{0};  // the client has given the leader a password, so the stamp may change
  std::shared_ptr<MemberClients> members_;
  std::string impersonated_, home_database_;
};

}  // namespace graft::server
