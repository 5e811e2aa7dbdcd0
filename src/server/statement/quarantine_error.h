#pragma once

#include <fmt/format.h>

#include "base/error.h"
#include "replication/health/quarantine.h"

namespace graft::server {

// The error of a statement that the entry refuses or ends. `now` is the time of the wall clock.
inline Error quarantine_error(const replication::QuarantineEntry& entry, env::Duration now) {
  const auto left = std::chrono::ceil<std::chrono::minutes>(entry.expires_at() - now);
  return {
      ErrorCode::kQuarantined,
      fmt::format("This statement is quarantined, because it crashed member {}. That is a bug in Graft: please report "
                  "it with that member's log. The statement is refused for this user {} for another {} min, "
                  "or until an administrator runs CALL dbms.quarantine.clear('{}').",
                  entry.member, entry.database.empty() ? "in all databases" : "and database", left.count(),
                  entry.fingerprint_text())};
}

}  // namespace graft::server
