#include "server/audit/audited.h"

#include <algorithm>

#include "env/printable.h"
#include "env/trace_limited.h"

namespace graft::server {

std::optional<AuditEvent> audited_as(const AuditLog* log, const cypher::PreparedQuery* query,
                                     std::string_view procedure) {
  const bool runs = query != nullptr && query->mode() != cypher::QueryMode::kExplain;
  if (runs && query->changes_databases()) return AuditEvent::kDatabases;
  if (runs && query->administers()) return AuditEvent::kUsers;
  if (runs && procedure.starts_with("db.bolt.")) return AuditEvent::kMembers;
  if (runs && procedure == "dbms.backup.begin") return AuditEvent::kBackup;
  if (runs && query->type() == cypher::QueryType::kSchema) return AuditEvent::kSchema;
  return log != nullptr && log->wants_statements() ? std::optional(AuditEvent::kStatement) : std::nullopt;
}

void trace_change(const AuditEntry& entry) {
  std::string text = entry.text.substr(0, 1000);
  std::ranges::replace(text, '\n', ' ');
  if (entry.result == "ok") {
    env::trace(env::TraceLevel::kInfo, "admin", "{} from {} ran: {}", env::printable(entry.user), entry.client,
               env::printable(text));
  } else if (entry.result == neo4j_status(ErrorCode::kForbidden)) {
    env::trace_limited(env::TraceLevel::kWarning, "admin", "{} from {} may not run: {}", env::printable(entry.user),
                       entry.client, env::printable(text));
  }
}

}  // namespace graft::server
