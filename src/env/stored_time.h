#pragma once

#include <cstdint>

#include "env/clock.h"

namespace graft::env {

// Entries, commits and backups store microseconds since 1970. No clock shows a later time than this, and turning one
// into a Duration would overflow, so their readers refuse it.
inline constexpr uint64_t kLatestTimeUs = Duration::max() / std::chrono::microseconds(1);

}  // namespace graft::env
