#pragma once

// Which notifications a client wants (since Bolt 5.2). HELLO sets it for the connection; RUN and BEGIN may override it
// for their statement or transaction.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cypher/query.h"

namespace graft::server {

struct NotificationFilter {
  enum class Severity : uint8_t { kInformation, kWarning, kOff };  // the lowest severity sent; kOff: none

  std::optional<Severity> minimum_severity;
  std::optional<std::vector<std::string>> disabled;  // categories, which newer versions call classifications

  // Fills unset fields from `connection`.
  NotificationFilter over(const NotificationFilter& connection) const;
  std::vector<cypher::Notification> filter(const std::vector<cypher::Notification>& notifications) const;
};

}  // namespace graft::server
