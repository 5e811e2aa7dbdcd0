#pragma once

// A procedure that has to wait for the cluster is run by the server instead of the query engine. Such a procedure
// registers a ServerCallHandler as its ProcedureInfo::server_handler. cypher/procedures/server_calls.h explains how
// the procedure takes part in a plan.

#include <any>
#include <functional>

#include "server/statement/statement.h"

namespace graft::server {

// What a successful call leaves behind. No rollback undoes these effects.
enum class CallEffect : uint8_t {
  kNone,
  kOnMember,   // changes a member's memory, as by ending a transaction
  kCommits,    // changes the cluster, so a handover waits for the call
  kHandsOver,  // changes the cluster, and may itself wait for a handover
};

struct ServerCallHandler {
  using Rows = cypher::ServerCalls::Rows;
  using Done = std::function<void(Result<Rows>)>;  // call once, on any role
  // Called on an io role. The references are valid only during the call. No procedure argument is null.
  std::function<void(const StatementSetting&, const cypher::ServerCall&, const Statement&, Done)> run;
  CallEffect effect = CallEffect::kNone;

  bool changes_cluster() const { return effect >= CallEffect::kCommits; }
};

// Not for a bulk change, which has no handler.
inline const ServerCallHandler& handler_of(const cypher::ServerCall& call) {
  const auto* handler = std::any_cast<ServerCallHandler>(&call.procedure->server_handler);
  GRAFT_CHECK(handler != nullptr);
  return *handler;
}

}  // namespace graft::server
