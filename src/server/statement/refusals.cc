#include "server/statement/refusals.h"

#include <algorithm>

#include <absl/strings/match.h>

namespace graft::server {
namespace {

bool same_word(std::string_view a, std::string_view b) {
  return absl::EqualsIgnoreCase({a.data(), a.size()}, {b.data(), b.size()});
}

}  // namespace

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
          "The credentials you provided were valid, but must be changed before you can use this instance: CALL "
          "dbms.security.changePassword('...', '...')."};
}

bool is_server_command(std::string_view text) {
  const size_t at = text.find_first_not_of(" \t\r\n");
  if (at == std::string_view::npos) return false;
  text.remove_prefix(at);
  for (std::string_view word : {"show", "terminate"}) {
    if (text.size() > word.size() && same_word(text.substr(0, word.size()), word)) return true;
  }
  constexpr std::string_view kClusterCall = "call db.bolt.";  // with nothing after its arguments
  return same_word(text.substr(0, kClusterCall.size()), kClusterCall) &&
         text.find(')') == text.find_last_not_of("; \t\r\n");
}

Status check_runs_on_system(const cypher::PreparedQuery& query, const std::string& text) {
  if (query.asks_server() || query.administers() || query.is_server_call()) return {};
  if (is_server_command(text) && !query.shows_beside_graph()) return {};
  return Error{
      ErrorCode::kSemantic,
      "Not a recognised system command or procedure. This Cypher command can only be executed in a user database: " +
          text};
}

}  // namespace graft::server
