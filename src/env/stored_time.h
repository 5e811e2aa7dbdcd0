#pragma once

#include <cstdint>

#include "env/clock.h"

namespace graft::env {

// Log entries, commits and backups store times as microseconds since 1970. Decoders reject times after this limit,
// which no real clock reaches, because converting them to a Duration would overflow.
inline constexpr uint64_t kLatestTimeUs = Duration::max() / std::chrono::microseconds(1);

}  // namespace graft::env
