#pragma once

// A publication makes PostgreSQL refuse the updates of a table without a replica identity, so only checked tables are
// published.

#include "tools/follow/model.h"

namespace graft::tools::follow {

// Returns the SQL that publishes the model's remaining tables, or the empty string. Fails with that SQL if the user
// lacks the right to run it.
Result<std::string> publishing_statement(const Model& model);

// Removes the tables that have lost their replica identity, and with a model also the tables outside the model.
// An administrator's publication is left alone.
Status trim_publication(env::SqlConnection& connection, const Catalog& catalog, const Model* model);

}  // namespace graft::tools::follow
