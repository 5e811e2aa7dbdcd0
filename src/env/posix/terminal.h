#pragma once

// Terminal and main-thread helpers for command-line programs.

#include <optional>
#include <string>

#include "env/clock.h"

namespace graft::env {

// The width of the terminal behind standard error; 0 if that is a file or a pipe.
size_t terminal_columns();

// Prompts on the controlling terminal, without echo. Returns nullopt if there is no terminal.
std::optional<std::string> ask_password(const std::string& prompt);

// Blocks the calling thread. Never on a role.
void pause_for(Duration duration);

}  // namespace graft::env
