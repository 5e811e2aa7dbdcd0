#pragma once

// Decides which statements are audited, and as which event.

#include <optional>

#include "cypher/query.h"
#include "server/audit/audit_log.h"

namespace graft::server {

// log: null if there is none; changes are still traced. query: null if the text could not be prepared. Returns
// nullopt if the statement is not recorded.
std::optional<AuditEvent> audited_as(const AuditLog* log, const cypher::PreparedQuery* query);

// Whether the client has to wait until the entry is durable. Not for a backup: it must work when the disk is full.
inline bool is_change(AuditEvent event) {
  return event != AuditEvent::kStatement && event != AuditEvent::kLogin && event != AuditEvent::kBackup;
}

// Traces who made a change, or was denied one.
void trace_change(const AuditEntry& entry);

}  // namespace graft::server
