#pragma once

// The process that a crashing server starts to warn the other members (env/posix/crash_notice.h).

#include <string>
#include <string_view>

#include "server/config/config.h"

namespace graft::server {

// The announcer's arguments are this flag and the data directory.
inline constexpr std::string_view kAnnounceCrashFlag = "--announce-crash";

// Call in the server, once its data directory exists. A failure is logged, and does not keep the server from serving.
void prepare_crash_announcer(const Config& config);

[[noreturn]] void run_crash_announcer(const std::string& directory);

}  // namespace graft::server
