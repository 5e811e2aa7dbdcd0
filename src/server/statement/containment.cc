#include "server/statement/containment.h"

#include "server/statement/quarantine_error.h"

namespace graft::server {

std::string reported_client(const StatementSetting& setting) {
  if (setting.impersonator.empty()) return setting.client;
  return replication::impersonating_client(setting.impersonator, setting.client);
}

Status check_quarantine(const StatementSetting& setting, uint64_t fingerprint) {
  const replication::Quarantine& quarantine = *setting.services->quarantine;
  if (quarantine.empty()) return {};
  auto entry = quarantine.find(fingerprint, setting.user, setting.database->name());
  if (!entry) entry = quarantine.find(fingerprint, setting.authenticated_user(), setting.database->name());
  if (!entry) return {};
  return quarantine_error(*entry, setting.services->clock.wall());
}

}  // namespace graft::server
