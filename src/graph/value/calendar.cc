#include "graph/value/calendar.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>

#include <absl/time/civil_time.h>
#include <fmt/core.h>

namespace graft::graph {
namespace {

constexpr absl::CivilDay kUnixEpochDay(1970, 1, 1);

std::string year_text(int64_t year) {
  if (year >= 0 && year <= 9999) return fmt::format("{:04}", year);
  return fmt::format("{}{:04}", year < 0 ? '-' : '+', std::llabs(year));
}

std::string fraction_text(int64_t nanos) {
  if (nanos == 0) return "";
  std::string digits = fmt::format(".{:09}", nanos);
  digits.erase(digits.find_last_not_of('0') + 1);
  return digits;
}

std::string clock_text(int64_t nanos_of_day, ZeroSeconds zero) {
  int64_t nanos = nanos_of_day % kNanosPerSecond, seconds = nanos_of_day / kNanosPerSecond;
  std::string text = fmt::format("{:02}:{:02}", seconds / 3600, seconds / 60 % 60);
  if (zero == ZeroSeconds::kOmit && seconds % 60 == 0 && nanos == 0) return text;
  text += fmt::format(":{:02}{}", seconds % 60, fraction_text(nanos));
  return text;
}

std::string local_text(int64_t local_seconds, int64_t nanos, ZeroSeconds zero) {
  int64_t days = floor_div(local_seconds, kSecondsPerDay);
  int64_t nanos_of_day = floor_mod(local_seconds, kSecondsPerDay) * kNanosPerSecond + nanos;
  return iso_text(Date{days}) + "T" + clock_text(nanos_of_day, zero);
}

}  // namespace

bool is_leap_year(int64_t year) { return year % 4 == 0 && (year % 100 != 0 || year % 400 == 0); }

int days_in_month(int64_t year, int month) {
  if (month == 2) return is_leap_year(year) ? 29 : 28;
  return month == 4 || month == 6 || month == 9 || month == 11 ? 30 : 31;
}

int64_t days_from_civil(int64_t year, int month, int day) { return absl::CivilDay(year, month, day) - kUnixEpochDay; }

CivilDate civil_from_days(int64_t days) {
  if (std::llabs(days) < 10'000'000) {  // the standard library is several times faster, but its years have 16 bits
    const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(days))};
    return {static_cast<int>(date.year()), static_cast<int>(static_cast<unsigned>(date.month())),
            static_cast<int>(static_cast<unsigned>(date.day()))};
  }
  const absl::CivilDay day = kUnixEpochDay + days;
  return {day.year(), day.month(), day.day()};
}

namespace {

int week_day(int64_t days) { return static_cast<int>(floor_mod(days + 3, 7)) + 1; }  // 1970-01-01 was a Thursday

int64_t first_monday_of_week_year(int64_t week_year) {
  int64_t fourth = days_from_civil(week_year, 1, 4);  // always in week 1
  return fourth - (week_day(fourth) - 1);
}

}  // namespace

int64_t days_from_week_date(int64_t week_year, int week, int day) {
  return first_monday_of_week_year(week_year) + (week - 1) * 7 + (day - 1);
}

WeekDate week_date_from_days(int64_t days) {
  int64_t year = civil_from_days(days).year;
  if (days < first_monday_of_week_year(year)) {
    --year;
  } else if (days >= first_monday_of_week_year(year + 1)) {
    ++year;
  }
  return {year, static_cast<int>((days - first_monday_of_week_year(year)) / 7) + 1, week_day(days)};
}

int weeks_in_year(int64_t week_year) {
  return static_cast<int>((first_monday_of_week_year(week_year + 1) - first_monday_of_week_year(week_year)) / 7);
}

int64_t add_months(int64_t days, int64_t months) {
  CivilDate d = civil_from_days(days);
  int64_t month = d.year * 12 + (d.month - 1) + months;
  int64_t year = floor_div(month, 12);
  int month_of_year = static_cast<int>(floor_mod(month, 12)) + 1;
  return days_from_civil(year, month_of_year, std::min(d.day, days_in_month(year, month_of_year)));
}

std::string iso_text(Date d) {
  CivilDate c = civil_from_days(d.days);
  return fmt::format("{}-{:02}-{:02}", year_text(c.year), c.month, c.day);
}

std::string iso_text(LocalTime t, ZeroSeconds zero) { return clock_text(t.nanos, zero); }
std::string iso_text(Time t, ZeroSeconds zero) { return clock_text(t.nanos, zero) + iso_offset(t.offset_seconds); }
std::string iso_text(LocalDateTime t, ZeroSeconds zero) { return local_text(t.seconds, t.nanos, zero); }

std::string iso_text(const DateTime& t, ZeroSeconds zero) {
  std::string text = local_text(t.seconds + t.offset_seconds, t.nanos, zero) + iso_offset(t.offset_seconds);
  return t.zone.empty() ? text : text + "[" + t.zone + "]";
}

std::string iso_offset(int32_t offset_seconds) {
  if (offset_seconds == 0) return "Z";
  int32_t a = std::abs(offset_seconds);
  std::string text = fmt::format("{}{:02}:{:02}", offset_seconds < 0 ? '-' : '+', a / 3600, a / 60 % 60);
  if (a % 60 != 0) text += fmt::format(":{:02}", a % 60);
  return text;
}

std::string iso_text(Duration d) {
  std::string text = "P";
  if (d.months / 12 != 0) text += fmt::format("{}Y", d.months / 12);
  if (d.months % 12 != 0) text += fmt::format("{}M", d.months % 12);
  if (d.days != 0) text += fmt::format("{}D", d.days);
  // Seconds are floored and nanos positive; text shows both with the sign of the total.
  bool negative = d.seconds < 0;
  int64_t seconds = d.seconds, nanos = d.nanos;
  if (negative && nanos > 0) {
    ++seconds;
    nanos = kNanosPerSecond - nanos;
  }
  if (seconds != 0 || nanos != 0) {
    text += "T";
    if (seconds / 3600 != 0) text += fmt::format("{}H", seconds / 3600);
    if (seconds / 60 % 60 != 0) text += fmt::format("{}M", seconds / 60 % 60);
    int64_t rest = seconds % 60;
    if (rest != 0 || nanos != 0) {
      text += fmt::format("{}{}{}S", negative ? "-" : "", std::llabs(rest), fraction_text(nanos));
    }
  }
  return text == "P" ? "PT0S" : text;
}

}  // namespace graft::graph
