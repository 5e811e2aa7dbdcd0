#pragma once

#include "tools/relational/schema.h"

namespace graft::tools {

// Sets the primary and foreign keys that the names of tables and columns suggest. Values play no part, because tables
// that number their rows from 1 all seem to refer to each other.
// If the schema declares keys, only adds foreign keys, for the columns that are in none.
void infer_keys_from_names(RelationalSchema* schema);

// Returns the parent's column that has the name of a referring column, or the empty string.
std::string column_named_by(const std::string& column, const RelationalTable& parent);
// Whether the column is called like parent_id or parent_order_id.
bool names_parent_row(const std::string& column);

}  // namespace graft::tools
