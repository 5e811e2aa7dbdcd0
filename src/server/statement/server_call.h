#pragma once

// A procedure that has to wait for the cluster is run by the server. It registers one of these as its
// ProcedureInfo::server_handler.

#include <any>
#include <functional>

#include "server/statement/request_flow.h"
#include "server/statement/statement.h"

namespace graft::server {

struct ServerCallHandler {
  // Any role, once. The rows have the columns of the query.
  using Done = std::function<void(Result<cypher::RowBatch>)>;
  // Io role. The references are valid until it returns. No argument is null.
  std::function<void(const StatementSetting&, const cypher::ServerCall&, const cypher::PreparedQuery&, Done)> run;
  // kCommit: the call changes something, so its client gets the outcome even after a RESET.
  RequestFlow::Wait wait = RequestFlow::Wait::kVersion;
  bool in_transactions = false;  // explicit ones may call it too; it has no rows
};

// Null: the call is a bulk change.
inline const ServerCallHandler* handler_of(const cypher::ServerCall& call) {
  return std::any_cast<ServerCallHandler>(&call.handler);
}

inline Status check_no_null_argument(const cypher::ServerCall& call) {
  for (const graph::Value& argument : call.arguments) {
    if (argument.is_null()) return Error{ErrorCode::kArgument, "An argument of " + call.procedure + " is null."};
  }
  return {};
}

}  // namespace graft::server
