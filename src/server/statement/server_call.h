#pragma once

// A procedure that has to wait for the cluster is run by the server instead of the query engine. Such a procedure
// registers a ServerCallHandler as its ProcedureInfo::server_handler.

#include <any>
#include <functional>

#include "server/statement/containment.h"
#include "server/statement/request_flow.h"
#include "server/statement/statement.h"

namespace graft::server {

struct ServerCallHandler {
  // Call once, on any role. The rows must have the query's columns.
  using Done = std::function<void(Result<cypher::RowBatch>)>;
  // Called on an io role. The references are valid only during the call. No procedure argument is null.
  std::function<void(const StatementSetting&, const cypher::ServerCall&, const cypher::PreparedQuery&, Done)> run;
  // Use kCommit if the procedure makes changes, so that the client gets the outcome even after a RESET.
  RequestFlow::Wait wait = RequestFlow::Wait::kVersion;
  bool in_transactions = false;  // also allowed in explicit transactions; such a procedure returns no rows

  // Calls `run`. A bug fails the statement: RequestFlow ignores a second call of `done`.
  void start(const StatementSetting& setting, const cypher::ServerCall& call, const cypher::PreparedQuery& query,
             const Done& done) const {
    const Status started = run_contained(setting, query.shape().text, query, [&] {
      run(setting, call, query, done);
      return Status();
    });
    if (!started.ok()) done(started.error());
  }
};

// Returns null if the call is a bulk change, which has no handler.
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
