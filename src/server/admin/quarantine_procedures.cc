#include "server/admin/quarantine_procedures.h"

#include "base/user_text.h"
#include "env/printable.h"
#include "env/trace.h"
#include "server/admin/health_procedures.h"

namespace graft::server {
namespace {

using graph::Value;
using replication::QuarantineEntry;

std::unique_ptr<cypher::ProcedureRows> quarantine_rows(const std::vector<QuarantineEntry>& entries) {
  // A truncated name may end in the middle of a character.
  const auto name = [](std::string_view text) {
    return text.empty() ? Value() : Value::string(text.substr(0, valid_utf8_bytes(text)));
  };
  std::vector<std::vector<Value>> rows;
  for (const QuarantineEntry& entry : entries) {
    rows.push_back({Value::string(entry.fingerprint_text()), name(entry.user), name(entry.database), name(entry.client),
                    cypher::count_value(entry.member), wall_time_value(entry.crashed_at),
                    wall_time_value(entry.expires_at())});
  }
  return cypher::make_rows(std::move(rows));
}

}  // namespace

void add_quarantine_procedures(cypher::ProcedureRegistry& registry, replication::Quarantine& quarantine,
                               const env::Clock& clock) {
  cypher::ProcedureInfo list{
      .name = "dbms.quarantine.list",
      .outputs = {{"fingerprint", "STRING"},
                  {"user", "STRING?"},
                  {"database", "STRING?"},
                  {"client", "STRING?"},
                  {"node_id", "INTEGER"},
                  {"crashed_at", "ZONED DATETIME"},
                  {"expires_at", "ZONED DATETIME"}},
      .mode = cypher::ProcedureMode::kDbms,
      .effects = {cypher::Effect::kAsksMember},
      .admin = true,
      .description = "The statements that all members refuse, because each has recently crashed a member.",
      .call = [&quarantine](const cypher::ProcedureCall&) { return quarantine_rows(quarantine.in_force()); }};
  cypher::ProcedureInfo clear = list;
  clear.name = "dbms.quarantine.clear";
  clear.inputs = {{"fingerprint", "STRING", Value::string("*")}};
  clear.description = "Lets all members run a quarantined statement again, or all such statements, and lists them.";
  clear.call = [&quarantine, &clock](const cypher::ProcedureCall& call) {
    const std::string_view wanted = call.arguments[0].is_null() ? "" : call.arguments[0].as_string();
    std::vector<QuarantineEntry> entries = quarantine.in_force();
    std::erase_if(entries,
                  [&](const QuarantineEntry& entry) { return wanted != "*" && wanted != entry.fingerprint_text(); });
    for (QuarantineEntry& entry : entries) {
      entry.cleared = true;
      env::trace(env::TraceLevel::kWarning, "admin", "user '{}' has cleared the quarantine of statement {}",
                 env::printable(call.caller.user), entry.fingerprint_text());
    }
    quarantine.merge(entries, clock.wall());
    return quarantine_rows(entries);
  };
  registry.add(std::move(list));
  registry.add(std::move(clear));
}

}  // namespace graft::server
