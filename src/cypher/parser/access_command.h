#pragma once

// Commands that change users, roles and privileges, as Neo4j 5 has them.

#include <optional>
#include <vector>

#include "cypher/parser/ast.h"
#include "graph/access/privilege.h"

namespace graft::cypher {

// Limits on the privileges of one role, and thus of one command.
using graph::kMaxPrivilegeBytes;
using graph::kMaxPrivileges;

enum class AccessVerb : uint8_t {
  kCreateUser,
  kAlterUser,
  kChangeOwnPassword,
  kRenameUser,
  kDropUser,
  kCreateRole,
  kRenameRole,
  kDropRole,
  kGrantRoles,
  kRevokeRoles,
  kGrant,  // or deny
  kRevoke,
};

struct AccessCommand : Command {
  AccessCommand() : Command(CommandKind::kAccess) {}
  AccessVerb verb = AccessVerb::kCreateUser;
  // Names are literals or parameters.
  std::vector<Expr*> users, roles;  // beside `privileges`, each has the parameter that names its user, or null
  Expr* other = nullptr;            // RENAME ... TO, CREATE ROLE ... AS COPY OF
  bool replace = false;             // CREATE OR REPLACE
  bool tolerant = false;            // IF EXISTS, IF NOT EXISTS
  // SET clauses
  Expr *password = nullptr, *old_password = nullptr;
  bool is_hashed = false;  // SET ENCRYPTED PASSWORD
  std::optional<bool> change_required, suspended;
  Expr* home_database = nullptr;  // an empty literal: the default one
  // GRANT, DENY, REVOKE
  std::vector<graph::Privilege> privileges;
  std::vector<Expr*> databases;  // one for each privilege; null if it is not about a database
  bool revoke_grants = true, revoke_denials = true;
};

}  // namespace graft::cypher
