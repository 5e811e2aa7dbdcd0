#pragma once

#include <string>

#include <fmt/format.h>

#include "env/clock.h"

namespace graft::env {

// Human-readable: "4 ms", "1.8 s", "2 min 5 s", "26 h 3 min".
inline std::string duration_text(Duration duration) {
  const int64_t ms = duration / std::chrono::milliseconds(1), seconds = ms / 1000;
  if (seconds < 1) return fmt::format("{} ms", ms);
  if (seconds < 60) return fmt::format("{}.{} s", seconds, ms % 1000 / 100);
  if (seconds < 3600) return fmt::format("{} min {} s", seconds / 60, seconds % 60);
  return fmt::format("{} h {} min", seconds / 3600, seconds % 3600 / 60);
}

}  // namespace graft::env
