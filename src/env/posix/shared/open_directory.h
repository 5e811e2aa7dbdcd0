#pragma once

#include <string>

#include "base/result.h"

namespace graft::env {

// Runs `lgraph_server --open` from the folder of this program, and returns the URI. That process holds the directory's
// server until this process ends.
Result<std::string> open_directory(const std::string& directory);

}  // namespace graft::env
