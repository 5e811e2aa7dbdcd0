#include "server/statement/containment.h"

#include <fmt/format.h>

namespace graft::server {

Status check_quarantine(const StatementSetting& setting, uint64_t fingerprint) {
  const replication::Quarantine& quarantine = *setting.services->quarantine;
  if (quarantine.empty()) return {};
  auto entry = quarantine.find(fingerprint, setting.user, setting.database->name());
  if (!entry) entry = quarantine.find(fingerprint, setting.authenticated_user(), setting.database->name());
  if (!entry) return {};
  const auto left = std::chrono::ceil<std::chrono::minutes>(entry->expires_at() - setting.services->clock.wall());
  return Error{
      ErrorCode::kQuarantined,
      fmt::format("This statement is quarantined, because it crashed member {}. That is a bug in Graft: please report "
                  "it with that member's log. The statement is refused for this user and database for another {} min, "
                  "or until an administrator runs CALL dbms.quarantine.clear('{}').",
                  entry->member, left.count(), entry->fingerprint_text())};
}

}  // namespace graft::server
