#pragma once

// export.json, written last: lists the export's files and the metadata needed for an exact copy.

#include <memory>
#include <string>
#include <vector>

#include "env/file.h"
#include "graph/catalog/catalog_data.h"

namespace graft::tools {

struct ExportManifest {
  struct Table {
    std::string file;                // in the same directory
    std::vector<std::string> names;  // the labels, or the type
  };
  std::vector<Table> nodes, relationships;
  // These are empty if the user who made the export could not see everything.
  std::vector<std::string> schema;  // statements
  std::shared_ptr<const graph::CatalogData> catalog;
  std::string state_sums;
  std::string denials;  // the argument of dbms.graph.inheritDenials; empty if there are none

  static Result<ExportManifest> read(env::FileSystem& files, const std::string& directory);
  Status write(env::FileSystem& files, const std::string& directory) const;
};

}  // namespace graft::tools
