#pragma once

#include "tools/relational/schema.h"

namespace graft::tools {

// Sets the primary and foreign keys that the names of tables and columns suggest. Values play no part, because tables
// that number their rows from 1 all seem to refer to each other.
// If the schema declares keys, only adds foreign keys, for the columns that are in none.
void infer_keys_from_names(RelationalSchema* schema);

}  // namespace graft::tools
