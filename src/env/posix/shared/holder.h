#pragma once

// A holder is a process of `lgraph_server --open`. It keeps a directory's shared server running, and starts that server
// whenever there is none. docs/internals/adr/0040-shared-servers.md

#include <functional>
#include <string>

#include "base/result.h"
#include "env/posix/shared/holders.h"

namespace graft::env {

struct HolderActions {
  // Runs in a new process without threads, whose working directory is the opened one. Returns when the server has
  // stopped. An error before Holders::welcome() becomes the holder's error.
  std::function<Status(Holders& holders)> serve;
  // Runs once, when the server first takes writes. False ends the holder.
  std::function<bool(SharedPorts ports)> announce;
};

// Creates the directory if it is missing, makes it the working directory, and holds its server until SIGINT, SIGTERM or
// the end of the parent process. Call before any thread exists. An error's message says "it" for the directory.
Status hold_shared_server(const std::string& directory, const HolderActions& actions);

}  // namespace graft::env
