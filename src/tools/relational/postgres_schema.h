#pragma once

#include "env/posix/sql/connection.h"
#include "tools/relational/schema.h"

namespace graft::tools {

// Makes the server send values in the form that sql_value() reads, and lifts the session's time limits.
Status configure_postgres_session(env::SqlConnection& connection);
// Begins a read-only transaction with those settings.
Status begin_postgres_snapshot(env::SqlConnection& connection);
// The connection must be in such a transaction.
Result<RelationalSchema> read_postgres_schema(env::SqlConnection& connection);

}  // namespace graft::tools
