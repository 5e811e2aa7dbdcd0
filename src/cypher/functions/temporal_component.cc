// value.year, value.offset, duration.minutesOfHour ...
#include <string>

#include "cypher/functions/field_name.h"
#include "cypher/functions/temporal.h"
#include "cypher/functions/temporal_fields.h"
#include "cypher/runtime/query_context.h"
#include "graph/value/calendar.h"

namespace graft::cypher {
namespace {

using namespace graph;  // calendar and values

int64_t quarter_of(int64_t days) { return (civil_from_days(days).month - 1) / 3 + 1; }
int64_t day_of_week(int64_t days) { return week_date_from_days(days).day; }
int64_t day_of_quarter(int64_t days) {
  return days - days_from_civil(civil_from_days(days).year, static_cast<int>(quarter_of(days)) * 3 - 2, 1) + 1;
}

constexpr std::pair<std::string_view, DateComponent> kDateComponents[] = {
    {"year", [](int64_t days) -> int64_t { return civil_from_days(days).year; }},
    {"quarter", quarter_of},
    {"month", [](int64_t days) -> int64_t { return civil_from_days(days).month; }},
    {"week", [](int64_t days) -> int64_t { return week_date_from_days(days).week; }},
    {"weekYear", [](int64_t days) -> int64_t { return week_date_from_days(days).week_year; }},
    {"day", [](int64_t days) -> int64_t { return civil_from_days(days).day; }},
    {"ordinalDay", [](int64_t days) { return days - days_from_civil(civil_from_days(days).year, 1, 1) + 1; }},
    {"weekDay", day_of_week},
    {"dayOfWeek", day_of_week},
    {"dayOfQuarter", day_of_quarter},
    {"quarterDay", day_of_quarter},
};

bool time_component(int64_t nanos_of_day, std::string_view key, int64_t* out) {
  int64_t nanos = nanos_of_day % kNanosPerSecond, seconds = nanos_of_day / kNanosPerSecond;
  if (names_field(key, "hour")) return *out = seconds / 3600, true;
  if (names_field(key, "minute")) return *out = seconds / 60 % 60, true;
  if (names_field(key, "second")) return *out = seconds % 60, true;
  if (names_field(key, "millisecond")) return *out = nanos / 1'000'000, true;
  if (names_field(key, "microsecond")) return *out = nanos / 1'000, true;
  if (names_field(key, "nanosecond")) return *out = nanos, true;
  return false;
}

bool zone_component(int32_t offset, const std::string& name, std::string_view key, Value* out) {
  if (names_field(key, "timezone")) return *out = Value::string(name.empty() ? iso_offset(offset) : name), true;
  if (names_field(key, "offset")) return *out = Value::string(iso_offset(offset)), true;
  if (names_field(key, "offsetMinutes")) return *out = Value::integer(offset / 60), true;
  if (names_field(key, "offsetSeconds")) return *out = Value::integer(offset), true;
  return false;
}

struct DurationComponent {
  std::string_view key;
  int64_t (*get)(const Duration&);
};

// The whole units in a duration, or in an instant's distance from the epoch.
int64_t units_in(const auto& time, int64_t per_second) {
  const __int128 units = __int128{time.seconds} * per_second + time.nanos / (kNanosPerSecond / per_second);
  if (units < INT64_MIN || units > INT64_MAX)
    throw_error(ErrorCode::kArithmetic, "The time does not fit into an integer in this unit: ask for seconds instead.");
  return static_cast<int64_t>(units);
}

constexpr DurationComponent kDurationComponents[] = {
    {"years", [](const Duration& d) { return d.months / 12; }},
    {"quarters", [](const Duration& d) { return d.months / 3; }},
    {"months", [](const Duration& d) { return d.months; }},
    {"weeks", [](const Duration& d) { return d.days / 7; }},
    {"days", [](const Duration& d) { return d.days; }},
    {"hours", [](const Duration& d) { return d.seconds / 3600; }},
    {"minutes", [](const Duration& d) { return d.seconds / 60; }},
    {"seconds", [](const Duration& d) { return d.seconds; }},
    {"milliseconds", [](const Duration& d) { return units_in(d, 1'000); }},
    {"microseconds", [](const Duration& d) { return units_in(d, 1'000'000); }},
    {"nanoseconds", [](const Duration& d) { return units_in(d, kNanosPerSecond); }},
    {"quartersOfYear", [](const Duration& d) { return d.months / 3 % 4; }},
    {"monthsOfQuarter", [](const Duration& d) { return d.months % 3; }},
    {"monthsOfYear", [](const Duration& d) { return d.months % 12; }},
    {"daysOfWeek", [](const Duration& d) { return d.days % 7; }},
    {"minutesOfHour", [](const Duration& d) { return d.seconds / 60 % 60; }},
    {"secondsOfMinute", [](const Duration& d) { return d.seconds % 60; }},
    {"millisecondsOfSecond", [](const Duration& d) { return int64_t{d.nanos} / 1'000'000; }},
    {"microsecondsOfSecond", [](const Duration& d) { return int64_t{d.nanos} / 1'000; }},
    {"nanosecondsOfSecond", [](const Duration& d) { return int64_t{d.nanos}; }},
};

}  // namespace

DateComponent date_component(std::string_view key) {
  for (const auto& [name, component] : kDateComponents) {
    if (names_field(key, name)) return component;
  }
  return nullptr;
}

bool temporal_component(const Value& value, std::string_view key, Value* out) {
  if (value.type() == ValueType::kDuration) {
    for (const DurationComponent& c : kDurationComponents) {
      if (names_field(key, c.key)) return *out = Value::integer(c.get(value.as_duration())), true;
    }
    return false;
  }
  TemporalParts parts = take_apart(value);
  if (const DateComponent component = date_component(key); component != nullptr && parts.days)
    return *out = Value::integer(component(*parts.days)), true;
  int64_t number = 0;
  if (parts.nanos_of_day && time_component(*parts.nanos_of_day, key, &number))
    return *out = Value::integer(number), true;
  if (value.type() == ValueType::kTime) return zone_component(value.as_time().offset_seconds, {}, key, out);
  if (value.type() != ValueType::kDateTime) return false;
  const DateTime& t = value.as_date_time();
  if (names_field(key, "epochSeconds")) return *out = Value::integer(t.seconds), true;
  if (names_field(key, "epochMillis")) return *out = Value::integer(units_in(t, 1'000)), true;
  return zone_component(t.offset_seconds, t.zone, key, out);
}

}  // namespace graft::cypher
