#pragma once

// How lgraph_backup restores one database into a running cluster. dbms.graph.beginRestore creates a database that
// refuses clients. The server's dbms.graph.continueRestore fills it. One last commit gives it its name, so a database
// that is replaced serves until then, and a restore that fails loses nothing.

#include <optional>
#include <string>
#include <string_view>

#include "cypher/procedures/database_options.h"  // the form of finishRestore's options
#include "cypher/procedures/registry.h"

namespace graft::cypher {

// beginRestore, finishRestore and cancelRestore.
void add_restore_procedures(ProcedureRegistry& registry);

graph::DatabaseNo restore_number(const graph::Value& id);  // of no database, if the id is not valid
std::optional<graph::DatabaseRecord> restore_in_progress(const graph::GraphView& view, graph::DatabaseNo number);
Error restore_is_gone();
inline constexpr const char* kRestoreForbidden =
    "A restore needs a user with the role admin from whom no DENY hides data, users or roles.";

// A new name as it is stored, by TuGraph's rules or else by Neo4j's. kArgument.
Result<std::string> stored_database_name(std::string_view name);

}  // namespace graft::cypher
