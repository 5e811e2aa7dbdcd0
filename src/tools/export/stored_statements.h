#pragma once

// How a description (graph/write/databases/database_description.h) gets into a running database, whose options stay.

#include <string>
#include <vector>

#include "graph/write/databases/database_description.h"
#include "tools/client/client.h"

namespace graft::tools {

// The statements that give the denials to the session's database. Run them before the data is visible.
std::vector<std::string> statements_before_data(const graph::DatabaseDescription& description);
// The statements that install the triggers, jobs and named routines. Run them after the data is there, which has the
// triggers' effects already. Whoever runs them owns the triggers. Jobs arrive paused, and finished jobs stay behind.
std::vector<std::string> statements_after_data(const graph::DatabaseDescription& description);
// Tells the user what those statements have installed, if anything.
void print_installed(const graph::DatabaseDescription& description);

// Fails if either kind of statement would be refused, or would replace another definition. Changes nothing.
Status check_may_install(Client& target, const graph::DatabaseDescription& description);
Status run_each(Client& target, const std::vector<std::string>& statements);
// Runs statements_after_data() in one transaction.
Status install_definitions(Client& target, const graph::DatabaseDescription& description);

// Neo4j keeps APOC's definitions outside the graph. This prints a warning for each kind that it has. Call outside a
// transaction, because the source may lack or refuse the listings.
void warn_of_definitions_in_neo4j(Client& source);

}  // namespace graft::tools
