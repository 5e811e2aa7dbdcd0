#pragma once

#include "tools/relational/mapping_choice.h"
#include "tools/relational/table_set.h"

namespace graft::tools {

// Each file in the folder is a table, as is each subfolder of parts. `defaults` holds the command line's options for
// files. The tables that `options` leave out are not read.
Result<std::unique_ptr<TableSet>> open_folder_tables(env::FileSystem& files, const std::string& folder,
                                                     const ImportSource& defaults, const MappingOptions& options);

}  // namespace graft::tools
