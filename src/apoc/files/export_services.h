#pragma once

#include <functional>
#include <set>
#include <string>

#include "cypher/runtime/execution.h"
#include "cypher/runtime/export_owners.h"

namespace graft::cypher {

// The server's support for apoc.export.*. The functions are called on the statement's thread.
struct ExportServices {
  env::FileSystem& files;  // refuses the server's own files
  std::string directory;   // empty: exports are only returned to the client
  // Whether so many more bytes in the folder leave the space that commits need.
  std::function<bool(const std::string& folder, uint64_t bytes)> has_room;
  std::function<void(const ExecutionOptions& statement, const std::string& file, const Status& outcome)> audit;
  // Begins the names of this member's unfinished files.
  std::string unfinished_prefix = std::string(ExportOwners::kUnfinishedPrefix);
};

}  // namespace graft::cypher
