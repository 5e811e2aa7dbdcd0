#include "server/statement/refusals.h"
#include "base/error_detail.h"

namespace graft::server {

Error not_leader_error(const replication::Replica& replica) {
  const replication::ReplicaStatus status = replica.status();
  return replication::not_leader_error(status.members, status.advertised, status.leader);
}

Error unavailable_error(const replication::Replica& replica) {
  const replication::ReplicaStatus status = replica.status();
  return {ErrorCode::kUnavailable,
          status.reason.empty() ? "This member cannot serve now." : "This member cannot serve now: " + status.reason};
}

Error write_in_read_mode() {
  return {ErrorCode::kAccessMode,
          "Writing in read access mode is not allowed: open the session or transaction for writing."};
}

Error password_expired_error() {
  return {ErrorCode::kCredentialsExpired,
          "The credentials you provided were valid, but must be changed before you can use this instance: "
          "ALTER CURRENT USER SET PASSWORD FROM '...' TO '...'."};
}

Error login_expired_error() {
  return {ErrorCode::kAuthorizationExpired,
          "The user has got another password, or has been dropped or replaced, since this connection logged in: log in "
          "again."};
}

Error not_on_system_error(const std::string& text) {
  return Error{
      ErrorCode::kSemantic,
      "Not a recognised system command or procedure. This Cypher command can only be executed in a user database: " +
          text,
      ErrorDetail::kNeedsUserDatabase};
}

}  // namespace graft::server
