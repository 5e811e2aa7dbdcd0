#pragma once

// The procedures with which lgraph_backup restores one database into a running cluster. dbms.graph.beginRestore creates
// a database that refuses clients, and the server's dbms.graph.continueRestore fills that database. A final commit
// gives the new database its name. A replaced database therefore serves until the end, and a failed restore loses
// nothing.

#include <optional>
#include <string>
#include <string_view>

#include "cypher/procedures/database_options.h"  // the form of finishRestore's options
#include "cypher/procedures/registry.h"

namespace graft::cypher {

// beginRestore, finishRestore, cancelRestore and inheritDenials.
void add_restore_procedures(ProcedureRegistry& registry);

// Converts a restore's id to a database number. An invalid id gives a number that no database has.
graph::DatabaseNo restore_number(const graph::Value& id);
std::optional<graph::DatabaseRecord> restore_in_progress(const graph::GraphView& view, graph::DatabaseNo number);
Error restore_is_gone();
inline constexpr const char* kRestoreForbidden =
    "A restore needs a user with the role admin from whom no DENY hides data, users or roles.";

// Validates a new database name by TuGraph's rules, or else by Neo4j's, and returns the form to store. Fails with
// kArgument.
Result<std::string> stored_database_name(std::string_view name);

}  // namespace graft::cypher
