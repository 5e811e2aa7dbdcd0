#pragma once

#include <string>

#include "backup/manifest.h"

namespace graft::server {

// "2026-01-31T12:00:00.123Z". wall: of env::Clock.
inline std::string iso_time(env::Duration wall) { return backup::time_text(wall); }

}  // namespace graft::server
