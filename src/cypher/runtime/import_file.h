#pragma once

// Statements may read files below the import directory, and on the hosts that the operator has listed, and no others.

#include <memory>
#include <string>

#include "cypher/runtime/execution.h"

namespace graft::cypher {

class QueryContext;

struct ImportFile {
  std::unique_ptr<env::File> file;
  std::string path;
};

// url: file:///x.csv is x.csv in the directory. An http(s) URL is downloaded into the statement's memory. reader: for
// messages. Throws kForbidden without the LOAD privilege, and kExternalResource: the directory or host is not
// configured, another scheme, a path that leads outside (.., symbolic links), no such file, or a failed download.
ImportFile open_import(QueryContext& context, const std::string& reader, const std::string& url);

}  // namespace graft::cypher
