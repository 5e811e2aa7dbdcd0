#pragma once

// Keeps a bug that one statement meets from stopping the cluster (docs/internals/adr/0032-containment.md).

#include "server/statement/statement.h"

namespace graft::server {

// Fails with kQuarantined if a statement with this fingerprint has recently crashed a member, for the same user and
// database.
Status check_quarantine(const StatementSetting& setting, uint64_t fingerprint);

// Runs the engine's code for a statement: see cypher::run_contained. `work` must not change the setting.
template <class Work>
auto run_contained(const StatementSetting& setting, std::string_view text, const cypher::PreparedQuery& query,
                   const Work& work) {
  return cypher::run_contained({text, query.fingerprint(), setting.user, setting.client, setting.database->name()},
                               work);
}

}  // namespace graft::server
