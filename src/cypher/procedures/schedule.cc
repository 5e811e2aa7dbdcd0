#include "cypher/procedures/schedule.h"

#include <array>

#include <absl/time/civil_time.h>
#include <fmt/format.h>

#include "cypher/functions/temporal_zone.h"
#include "cypher/parser/position.h"

namespace graft::cypher {

// See cron/src/lib.rs.
extern "C" {
struct CronClockTime {
  int32_t year, month, day, hour, minute, second;
  int32_t days_since_monday;
};
struct CronZone {
  const Zone* zone;
  CronClockTime (*clock_time_at)(const Zone*, int64_t utc_seconds);
  size_t (*instants_of)(const Zone*, const CronClockTime*, std::array<int64_t, 2>* utc_seconds);
};
int64_t graft_cron_next(const char* expression, size_t size, const CronZone* zone, int64_t after, char* error,
                        size_t room);
}

namespace {

// An exception must not pass through Rust, and parse_zone() has found the zone's rules.
// NOLINTNEXTLINE(bugprone-exception-escape): see above
CronClockTime cron_clock_time_at(const Zone* zone, int64_t utc_seconds) noexcept {
  const absl::CivilSecond local = absl::CivilSecond() + (utc_seconds + offset_at_instant(*zone, utc_seconds));
  return {static_cast<int32_t>(local.year()),
          local.month(),
          local.day(),
          local.hour(),
          local.minute(),
          local.second(),
          static_cast<int32_t>(absl::GetWeekday(local))};
}

// A time that the clocks skip has no instant, and a time that they repeat has two.
// NOLINTNEXTLINE(bugprone-exception-escape): as for cron_clock_time_at()
size_t cron_instants_of(const Zone* zone, const CronClockTime* time, std::array<int64_t, 2>* utc_seconds) noexcept {
  constexpr int64_t kDay = 86'400;
  const int64_t local = absl::CivilSecond(time->year, time->month, time->day, time->hour, time->minute, time->second) -
                        absl::CivilSecond();
  size_t found = 0;
  for (const int64_t nearby : {local - kDay, local + kDay}) {
    const int32_t offset = offset_at_instant(*zone, nearby);
    const int64_t instant = local - offset;
    if (offset_at_instant(*zone, instant) == offset && (found == 0 || (*utc_seconds)[0] != instant))
      (*utc_seconds)[found++] = instant;
  }
  return found;
}

}  // namespace

Result<uint64_t> next_scheduled_ms(const graph::Schedule& schedule, uint64_t after_ms) {
  constexpr size_t kLongestSchedule = 1000;  // bytes
  if (schedule.expression.size() + schedule.zone.size() > kLongestSchedule)
    return Error{ErrorCode::kArgument, fmt::format("A schedule has at most {} bytes.", kLongestSchedule)};
  Zone zone;
  try {
    zone = parse_zone(schedule.zone);
  } catch (const QueryError& error) {
    return Error{ErrorCode::kArgument, error.message};
  }
  const CronZone rules{&zone, cron_clock_time_at, cron_instants_of};
  std::array<char, kLongestSchedule> why{};
  const int64_t next = graft_cron_next(schedule.expression.data(), schedule.expression.size(), &rules,
                                       static_cast<int64_t>(after_ms / 1000), why.data(), why.size() - 1);
  if (next >= 0) return static_cast<uint64_t>(next) * 1000;
  return Error{ErrorCode::kArgument,
               fmt::format("The schedule '{}' cannot be used: {}. Give the minute, hour, day of the month, month and "
                           "weekday, as in '30 2 * * MON-FRI'.",
                           schedule.expression, why.data())};
}

}  // namespace graft::cypher
