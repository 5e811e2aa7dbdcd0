#pragma once

// lgraph_import --from URI: copies a database of a running Neo4j, TuGraph or Graft, whole or not at all. Call on the
// main thread, before any other has started.

#include <string>

#include "tools/import/importer.h"

namespace graft::tools {

struct ServerCopy {
  Target source{.user = "", .password_variable = "GRAFT_FROM_PASSWORD"};
  bool continue_on_error = false;  // leaves out data that Graft cannot hold
  std::string scratch;             // empty: TMPDIR or /tmp
};

// directory, alias: see make_offline_sink.
Result<Importer::Counts> copy_into_directory(env::FileSystem& files, const ServerCopy& copy,
                                             const std::string& directory, const std::string& alias);

// The database must be empty. The graph is built and compared in a scratch directory, and then sent like a restore: the
// server compares state sums after each step, and one last commit puts the copy in the database's place.
Result<Importer::Counts> copy_into_database(env::FileSystem& files, const ServerCopy& copy, const Target& target);

}  // namespace graft::tools
