#pragma once

// Options choose tables and columns by name, but a migration can move data to another name. People skip what the
// graph's readers must not see, so such data stays out. `skipped` is always an earlier result of skipped_ids().

#include "tools/follow/extension.h"

namespace graft::tools::follow {

// Lists the object ids of the skipped data. With `resync`, the options count anew, except for detached partitions.
std::string skipped_ids(const Model& model, const MappingOptions& options, const std::string& skipped, bool resync);

// Returns the chosen tables that may hold skipped data, and that therefore are not followed if they are new.
Problems tables_with_skipped_data(const Catalog& catalog, const MappingOptions& options, const std::string& skipped);

// Fails if a rename would delete the nodes of a table that still exists, or if the model would copy a schema, a table,
// a partition or a column that was skipped.
Status check_selection_is_kept(const Footprint& before, const std::string& skipped, const Model& model);

}  // namespace graft::tools::follow
