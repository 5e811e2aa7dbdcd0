#pragma once

// Statements may read only files under import_directory, and URLs on the hosts in import_hosts.

#include <memory>
#include <string>

#include "cypher/runtime/execution.h"

namespace graft::cypher {

class QueryContext;

struct ImportFile {
  std::unique_ptr<env::File> file;
  std::string path;
};

// Opens `url`. file:///x.csv is x.csv in the import directory, and an http(s) URL is downloaded into the statement's
// memory. `reader` names the clause or procedure in error messages. Throws kForbidden without the LOAD privilege.
// Throws kExternalResource if the directory or host is not configured, the scheme is unsupported, the path escapes the
// directory (through .. or a symbolic link), the file is missing, or the download fails.
ImportFile open_import(QueryContext& context, const std::string& reader, const std::string& url);

std::unique_ptr<env::File> file_in_memory(std::string bytes);  // can only be read

}  // namespace graft::cypher
