#pragma once

// export.json, written last: lists the export's files and the metadata needed for an exact copy.

#include <string>
#include <vector>

#include "env/file.h"
#include "graph/write/databases/database_description.h"

namespace graft::tools {

struct ExportManifest {
  struct Table {
    std::string file;                // in the same directory
    std::vector<std::string> names;  // the labels, or the type
  };
  std::vector<Table> nodes, relationships;
  // These are empty in an export of the data alone. An export has no options.
  std::vector<std::string> schema;  // statements
  graph::DatabaseDescription description = graph::DatabaseDescription::data_alone();
  std::string state_sums;

  static Result<ExportManifest> read(env::FileSystem& files, const std::string& directory);
  Status write(env::FileSystem& files, const std::string& directory) const;
};

}  // namespace graft::tools
