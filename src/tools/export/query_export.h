#pragma once

#include "tools/export/exporter.h"

namespace graft::tools {

// Runs a read-only statement once, and writes its result to the new file ExportOptions::directory. Returns the number
// of rows. The file gets its name only when it is complete.
Result<uint64_t> export_query(env::FileSystem& files, const Target& target, const std::string& statement,
                              const ExportOptions& options);

// Returns the format that a file's extension names, or the empty string.
std::string format_of_extension(const std::string& path);

}  // namespace graft::tools
