#pragma once

#include "cypher/query.h"

namespace graft::tools {

// Adds db.readCsv, with which the browser page reads a file by the importer's own code. docs/develop/browser.md
// describes it.
void add_csv_procedure(cypher::ProcedureRegistry& registry);

}  // namespace graft::tools
