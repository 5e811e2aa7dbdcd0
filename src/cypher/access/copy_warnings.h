#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cypher/runtime/execution.h"
#include "graph/write/databases/kept_backlog.h"

namespace graft::cypher {

// The notifications for a client that copies `source`, as of the commit `moment` or as it is now.
inline std::vector<Notification> copy_warnings(const graph::GraphView& source,
                                               std::optional<graph::TxId> moment = std::nullopt) {
  std::vector<Notification> warnings;
  for (std::string& text : graph::backlog_warnings(source, "The copy", moment)) {
    warnings.push_back({.code = "Neo.ClientNotification.Procedure.ProcedureWarning",
                        .title = "The copy lacks a part of a trigger's backlog.",
                        .description = std::move(text),
                        .severity = "WARNING",
                        .category = "GENERIC"});
  }
  return warnings;
}

}  // namespace graft::cypher
