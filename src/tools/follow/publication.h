#pragma once

// A publication makes PostgreSQL refuse the updates of a table without a replica identity, so only checked tables are
// published.

#include "tools/follow/model.h"

namespace graft::tools::follow {

// Returns the statements that publish the model's remaining tables. Each locks only one table, and therefore cannot
// cause a deadlock. Fails with that SQL if the user lacks the right to run it.
Result<std::vector<std::string>> publishing_statements(const Model& model);

// PostgreSQL 18 refuses an update unless the generated columns of the replica identity are published.
Status publish_generated_columns(env::SqlConnection& connection, const std::string& publication);

// Removes the tables that have lost their replica identity, and with a model also the tables outside the model.
// An administrator's publication is left alone.
Status trim_publication(env::SqlConnection& connection, const Catalog& catalog, const Model* model);

}  // namespace graft::tools::follow
