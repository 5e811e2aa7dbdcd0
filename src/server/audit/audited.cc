#include "server/audit/audited.h"

#include <algorithm>

#include "env/printable.h"
#include "env/trace_limited.h"

namespace graft::server {

std::optional<AuditEvent> audited_as(const AuditLog* log, const cypher::PreparedQuery* query) {
  using cypher::Effect;
  const bool runs = query != nullptr && query->mode() != cypher::QueryMode::kExplain;
  const cypher::Effects effects = runs ? query->effects() : cypher::Effects();
  if (effects.has_any({Effect::kChangesDatabases, Effect::kErasesHistory})) return AuditEvent::kDatabases;
  if (effects.changes_users()) return AuditEvent::kUsers;
  if (effects.has(Effect::kChangesMembers)) return AuditEvent::kMembers;
  GRAFT_CHECK(!effects.changes_records());
  if (effects.has(Effect::kChangesSchema)) return AuditEvent::kSchema;
  if (effects.has(Effect::kBeginsBackup)) return AuditEvent::kBackup;
  return log != nullptr && log->wants_statements() ? std::optional(AuditEvent::kStatement) : std::nullopt;
}

void trace_change(const AuditEntry& entry) {
  std::string text = entry.text.substr(0, 1000);
  std::ranges::replace(text, '\n', ' ');
  const std::string user =
      env::printable(entry.impersonator.empty() ? entry.user : entry.impersonator + " as " + entry.user);
  if (entry.result == "ok") {
    env::trace(env::TraceLevel::kInfo, "admin", "{} from {} ran: {}", user, entry.client, env::printable(text));
  } else if (entry.result == neo4j_status(ErrorCode::kForbidden)) {
    env::trace_limited(env::TraceLevel::kWarning, "admin", "{} from {} may not run: {}", user, entry.client,
                       env::printable(text));
  }
}

}  // namespace graft::server
