#pragma once

// Runs a dump in Cypher on a running database: Memgraph's, or APOC's of any version.

#include <string>

#include "env/file.h"
#include "tools/import/import_journal.h"

namespace graft::tools {

struct ScriptCounts {
  uint64_t statements = 0;
  uint64_t nodes = 0, relationships = 0;  // the database's totals after the import
};

// Prints warnings. An error says how far the script got.
Result<ScriptCounts> import_script(env::FileSystem& files, const std::string& path, const std::string& encoding,
                                   ImportJournal& journal);

}  // namespace graft::tools
