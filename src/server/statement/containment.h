#pragma once

// Keeps a bug that one statement meets from stopping the cluster (docs/internals/adr/0032-containment.md).

#include "server/statement/statement.h"

namespace graft::server {

// Fails with kQuarantined if a statement with this fingerprint has recently crashed a member, for the same user and
// database.
Status check_quarantine(const StatementSetting& setting, uint64_t fingerprint);

// The client as a crash report names it. The quarantine learns the login of an impersonating client from this text.
std::string reported_client(const StatementSetting& setting);

// Runs the engine's code for a statement: see cypher::run_contained. `work` must not change the setting.
template <class Work>
auto run_contained(const StatementSetting& setting, std::string_view text, const cypher::PreparedQuery& query,
                   const Work& work) {
  const std::string with_login = setting.impersonator.empty() ? std::string() : reported_client(setting);
  const std::string_view client = with_login.empty() ? setting.client : with_login;
  return cypher::run_contained({text, query.fingerprint(), setting.user, client, setting.database->name()}, work);
}

}  // namespace graft::server
