#pragma once

#include <string>

#include "base/result.h"

namespace graft::env {

// Runs `lgraph_server --open` from the folder of this program, and returns the URI. That process holds the directory's
// server until this process ends. With `needs_data`, a missing or empty directory is an error.
Result<std::string> open_directory(const std::string& directory, bool needs_data);

}  // namespace graft::env
