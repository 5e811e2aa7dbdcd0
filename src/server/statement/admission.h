#pragma once

// Whether a planned statement may run. That follows from its declared effects alone.

#include "server/statement/statement.h"

namespace graft::server {

// Checks the conditions that can forbid a statement: an expired password, the kind and state of the database,
// impersonation, the access mode, and an unwritable audit log.
Status admit(const StatementSetting& setting, const Statement& statement, const cypher::PreparedQuery& query,
             AccessMode mode);
// Applies the tenant's limits to an admitted statement. Fails with a retryable error if the tenant has too many
// transactions, or no memory for the parameters.
Status admit_to_tenant(const StatementSetting& setting, Statement* statement);
// Two of those limits.
Error too_many_transactions(const graph::DatabaseRecord& database);
void apply_time_limit(const graph::DatabaseRecord& database, Statement* statement);

// For a statement that commits several times. Call before each further commit, to refresh *setting and repeat admit().
Status admit_again(StatementSetting* setting, const Statement& statement, const cypher::PreparedQuery& query);

}  // namespace graft::server
