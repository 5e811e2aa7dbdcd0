#pragma once

// The errors for refused statements.

#include <string>
#include <string_view>

#include "base/result.h"
#include "cypher/query.h"
#include "replication/replica.h"

namespace graft::server {

// Names the leader, if one is known.
Error not_leader_error(const replication::Replica& replica);
// This member cannot serve; says why.
Error unavailable_error(const replication::Replica& replica);
Error write_in_read_mode();
// Uses Neo4j's wording: the user may do nothing but change the password.
Error password_expired_error();

// Detects SHOW, TERMINATE and a lone CALL db.bolt.* from the text. Use on a valid statement, or to guess where to run
// one.
bool is_server_command(std::string_view text);
// kSemantic, in Neo4j's words: an ordinary statement, which `system` does not run.
Status check_runs_on_system(const cypher::PreparedQuery& query, const std::string& text);

}  // namespace graft::server
