#pragma once

// The errors for refused statements.

#include <string>

#include "base/result.h"
#include "replication/replica.h"

namespace graft::server {

// Names the leader, if one is known.
Error not_leader_error(const replication::Replica& replica);
// This member cannot serve; says why.
Error unavailable_error(const replication::Replica& replica);
Error write_in_read_mode();
// Uses Neo4j's wording: the user may do nothing but change the password.
Error password_expired_error();
Error login_expired_error();
// In Neo4j's words: an ordinary statement, which `system` does not run.
Error not_on_system_error(const std::string& text);

}  // namespace graft::server
