#pragma once

// Applies the server's quarantine to running and to nested statements (docs/internals/adr/0032-containment.md).

#include "cypher/runtime/query_context.h"
#include "env/crash/crashed_statements.h"
#include "env/crash/quarantine_check.h"

namespace graft::cypher {

// Throws kQuarantined if the calling thread's statement, or the outermost statement around it, is quarantined.
inline void throw_if_quarantined(const ExecutionOptions& options) {
  const env::StatementIdentity* const running = env::RunningStatement::current();
  if (running == nullptr || !env::CrashedStatements::may_contain(running->fingerprint)) return;
  const auto* const server = dynamic_cast<const env::QuarantineCheck*>(options.server);
  if (server == nullptr) return;
  unwrap(server->check_quarantine(*running));
  if (running->fingerprint == options.fingerprint) return;
  env::StatementIdentity outermost = *running;
  outermost.fingerprint = options.fingerprint;
  unwrap(server->check_quarantine(outermost));
}

// Attributes a crash of this thread to a nested statement, for the object's lifetime. Throws if that statement is
// quarantined. A nested statement commits no batches, so no fiber changes its thread while the mark exists.
class NestedMark {
 public:
  NestedMark(const ExecutionOptions& options, uint64_t fingerprint)
      : identity_(identify(options, fingerprint)), mark_(&identity_) {
    throw_if_quarantined(options);
  }

 private:
  static env::StatementIdentity identify(const ExecutionOptions& options, uint64_t fingerprint) {
    return {options.statement, env::nested_fingerprint(options.fingerprint, fingerprint),
            options.procedure_context.user, options.client, options.database};
  }

  const env::StatementIdentity identity_;
  const env::RunningStatement::Override mark_;
};

}  // namespace graft::cypher
