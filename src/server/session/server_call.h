#pragma once

// A procedure that has to wait for the cluster is run by the server. It registers one of these as its
// ProcedureInfo::server_handler.

#include <functional>

#include "server/session/request_flow.h"
#include "server/session/statement.h"

namespace graft::server {

struct ServerCallHandler {
  // Any role, once. The rows have the columns of the query.
  using Done = std::function<void(Result<cypher::RowBatch>)>;
  // Io role. The references are valid until it returns. No argument is null.
  std::function<void(const StatementSetting&, const cypher::ServerCall&, const cypher::PreparedQuery&, Done)> run;
  // kCommit: the call changes something, so its client gets the outcome even after a RESET.
  RequestFlow::Wait wait = RequestFlow::Wait::kVersion;
};

}  // namespace graft::server
