#pragma once

#include "tools/relational/table_set.h"

namespace graft::tools {

// Reads the values of the keys that *guessed has beyond the tables' own schema, and withdraws those that the values
// contradict, each with a warning. A table whose rows do not all have their ends is kept from becoming a join table.
// Where a column's name fits two keys of a table, the values choose one or leave an ambiguity.
Status review_guessed_keys(env::FileSystem& files, const TableSet& tables, RelationalSchema* guessed);

}  // namespace graft::tools
