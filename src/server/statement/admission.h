#pragma once

// The one way into a statement, in an autocommit or an explicit transaction: choose_database, prepare, admit.

#include <optional>

#include "server/audit/audited.h"
#include "server/statement/statement.h"

namespace graft::server {

// Checks all that may keep a prepared statement from running: an expired password, the kind and state of its database,
// and an audit log that cannot be written. *call is set if the server has to run the statement itself; EXPLAIN runs
// nothing. view: the user's.
Status admit(const StatementSetting& setting, const Statement& statement, const cypher::PreparedQuery& query,
             const graph::GraphView& view, std::optional<cypher::ServerCall>* call);

// query: null if the text could not be prepared. nullopt: the statement is not recorded.
std::optional<AuditEvent> audited_as(const StatementSetting& setting, const cypher::PreparedQuery* query,
                                     const std::optional<cypher::ServerCall>& call);
AuditEntry audit_entry(AuditEvent event, const StatementSetting& setting, const Statement& statement,
                       const Status& status);

}  // namespace graft::server
