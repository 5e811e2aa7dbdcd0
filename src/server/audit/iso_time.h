#pragma once

#include <string>

#include <fmt/format.h>

#include "env/clock.h"
#include "graph/value/calendar.h"

namespace graft::server {

// "2026-01-31T12:00:00.123Z". wall: of env::Clock.
inline std::string iso_time(env::Duration wall) {
  constexpr int64_t kDay = 86'400'000;
  const int64_t millis = std::chrono::duration_cast<std::chrono::milliseconds>(wall).count();
  const int64_t rest = graph::floor_mod(millis, kDay);
  return fmt::format("{}T{:02}:{:02}:{:02}.{:03}Z", graph::iso_text(graph::Date{graph::floor_div(millis, kDay)}),
                     rest / 3'600'000, rest / 60'000 % 60, rest / 1000 % 60, rest % 1000);
}

}  // namespace graft::server
