#pragma once

// Whether a planned statement may run, and how it is audited. Both follow from its declared effects alone.

#include <optional>

#include "server/audit/audited.h"
#include "server/statement/statement.h"

namespace graft::server {

// Checks all that may keep it from running: an expired password, the kind and state of its database, the access mode,
// and an audit log that cannot be written.
Status admit(const StatementSetting& setting, const Statement& statement, const cypher::PreparedQuery& query,
             AccessMode mode);
// Puts an admitted statement under the limits of the setting's tenant. Errors, which drivers retry: it has too many
// transactions, or no memory for the parameters.
Status admit_to_tenant(const StatementSetting& setting, Statement* statement);

// Before each further commit of a statement that has many: brings the setting up to date, and admits the write again.
Status admit_again(StatementSetting* setting, const Statement& statement, const cypher::PreparedQuery& query);

AuditEntry audit_entry(AuditEvent event, const StatementSetting& setting, const Statement& statement,
                       const Status& status);

}  // namespace graft::server
