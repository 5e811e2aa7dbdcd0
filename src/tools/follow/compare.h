#pragma once

#include "tools/follow/statements.h"

namespace graft::tools::follow {

// Makes the mapped part of the graph equal to the tables that `reader` sees, whatever the graph holds, and prints the
// counts. Writes only the differences. Memory grows with the graph's rows of the largest table.
Status compare_and_repair(const Model& model, env::SqlConnection& reader, const RunStatement& run);

}  // namespace graft::tools::follow
