#pragma once

// How triggers, jobs, named routines and denials travel with an export or a copy.

#include <string>
#include <vector>

#include "graph/catalog/catalog_data.h"
#include "tools/client/client.h"

namespace graft::tools {

// The statements that install the catalog's definitions in another database. Run them after the data is there, which
// has the triggers' effects already. Whoever runs them owns the triggers. Jobs arrive paused, and finished jobs stay
// behind.
std::vector<std::string> installing_statements(const graph::CatalogData& catalog);
// Tells the user what those statements have installed, if anything.
void print_installed(const graph::CatalogData& catalog);

// Runs those statements in one transaction of a running database.
Status install_definitions(Client& target, const graph::CatalogData& catalog);
// Fails if install_definitions() would be refused, or would replace another definition. Changes nothing.
Status check_may_install(Client& target, const graph::CatalogData& catalog);

// The statement that gives ExportManifest::denials to the session's database. Run it before the data is visible.
std::string denying_statement(const std::string& denials);

// Neo4j keeps APOC's definitions outside the graph. This prints a warning for each kind that it has. Call outside a
// transaction, because the source may lack or refuse the listings.
void warn_of_definitions_in_neo4j(Client& source);

}  // namespace graft::tools
