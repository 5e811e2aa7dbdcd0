// apoc.date, whose times are integers in a unit since 1970, and apoc.temporal.
#include <fmt/format.h>

#include <chrono>

#include <cmath>

#include "apoc/functions/helpers.h"
#include "apoc/functions/simple_date_format.h"
#include "base/error_detail.h"
#include "base/utf8.h"
#include "cypher/functions/date_pattern.h"
#include "cypher/functions/temporal.h"
#include "cypher/functions/temporal_pattern.h"
#include "cypher/functions/unicode.h"
#include "graph/value/calendar.h"

namespace graft::cypher::apoc {
namespace {

constexpr std::string_view kUsualFormat = "yyyy-MM-dd HH:mm:ss";

struct TimeUnit {
  std::string_view letters, word;
  int64_t millis;  // 0: only a field
  std::string_view component;
};
constexpr TimeUnit kTimeUnits[] = {
    {"ms", "millisecond", 1, "millisecond"}, {"ms", "milli", 1, "millisecond"}, {"s", "second", 1000, "second"},
    {"m", "minute", 60'000, "minute"},       {"h", "hour", 3'600'000, "hour"},  {"d", "day", 86'400'000, "day"},
    {"w", "weekday", 0, "dayOfWeek"},        {"month", "month", 0, "month"},    {"year", "year", 0, "year"}};

const TimeUnit& unit_named(std::string_view given, bool as_field) {
  const std::string name = to_lower(abbreviated(given, 40));
  for (const TimeUnit& unit : kTimeUnits)
    if ((name == unit.letters || name == unit.word || name == std::string(unit.word) + "s") &&
        (as_field || unit.millis != 0))
      return unit;
  throw_error(ErrorCode::kArgument,
              "'" + name + "' is not one of the units ms, s, m, h" + (as_field ? ", d, w, month and year" : " and d"));
}
int64_t unit_at(Arguments args, size_t i) { return unit_named(string_at(args, i, "ms"), false).millis; }

// Rounds towards zero.
int64_t in_unit(int64_t amount, int64_t from_millis, int64_t to_millis) {
  const __int128 result = static_cast<__int128>(amount) * from_millis / to_millis;
  if (result > INT64_MAX || result < INT64_MIN)
    throw_error({ErrorCode::kArithmetic, "integer overflow: the time does not fit in 64 bits in that unit",
                 ErrorDetail::kNumberOutOfRange});
  return static_cast<int64_t>(result);
}

Value date_convert(QueryContext&, Arguments args) {
  return Value::integer(in_unit(integer_argument(args[0]), unit_at(args, 1), unit_at(args, 2)));
}
Value date_add(QueryContext&, Arguments args) {
  return add(args[0], Value::integer(in_unit(integer_argument(args[2]), unit_at(args, 3), unit_at(args, 1))));
}

int64_t millis_of(env::Duration time) { return std::chrono::duration_cast<std::chrono::milliseconds>(time).count(); }
Value date_current_timestamp(QueryContext& context, Arguments) { return Value::integer(millis_of(context.now())); }
Value date_system_timezone(QueryContext&, Arguments) { return Value::string("Etc/UTC"); }

std::string_view format_at(Arguments args, size_t i) {
  return string_at(args, i, "").empty() ? kUsualFormat : args[i].as_string();
}

Value date_format(QueryContext&, Arguments args) {
  if (args[0].is_null()) return {};
  return Value::string(format_instant(in_unit(args[0].as_integer(), unit_at(args, 1), 1), format_at(args, 2),
                                      lenient_zone(string_at(args, 3, ""))));
}
Value date_to_iso(QueryContext&, Arguments args) {
  if (args[0].is_null()) return {};
  return Value::string(
      format_instant(in_unit(args[0].as_integer(), unit_at(args, 1), 1), "yyyy-MM-dd'T'HH:mm:ss.SSSXXX", {}));
}

int64_t parsed_millis(QueryContext& context, const Value& text, std::string_view format, const Zone& zone) {
  const int64_t today = millis_of(context.statement_time()) / 1000 / graph::kSecondsPerDay;
  return parse_instant(text.as_string(), format, zone, graph::civil_from_days(today).year);
}
Value date_parse(QueryContext& context, Arguments args) {
  if (string_at(args, 0, "").empty()) return {};
  const int64_t millis = parsed_millis(context, args[0], format_at(args, 2), lenient_zone(string_at(args, 3, "")));
  return Value::integer(in_unit(millis, 1, unit_at(args, 1)));
}

Value date_to_years(QueryContext& context, Arguments args) {
  constexpr double kYearMillis = 365.0 * 24 * 3600 * 1000;
  if (args[0].is_number()) return Value::floating(std::trunc(args[0].as_number()) / kYearMillis);
  const Value text = Value::string(java_text(context, args[0]));
  return Value::floating(
      1970 + static_cast<double>(parsed_millis(context, text, format_at(args, 1), lenient_zone(""))) / kYearMillis);
}

Value zoned_instant(int64_t millis, const Zone& zone) {
  const graph::DateTime utc = datetime_from_epoch_millis(Value::integer(millis)).as_date_time();
  return Value::date_time(at_instant(zone, utc.seconds, utc.nanos));
}
Value temporal_to_zoned(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return {};
  const Zone zone = parse_zone(string_at(args, 2, "UTC"));
  return zoned_instant(parsed_millis(context, args[0], format_at(args, 1), zone), zone);
}

Value component_of(const Value& temporal, std::string_view key) {
  Value component;
  GRAFT_CHECK(temporal_component(temporal, key, &component));
  return component;
}

Value date_from_iso(QueryContext&, Arguments args) {
  return component_of(make_temporal(ValueType::kDateTime, args[0], {}), "epochMillis");
}

Value date_field(QueryContext&, Arguments args) {
  return component_of(zoned_instant(args[0].as_integer(), parse_zone(string_at(args, 2, "UTC"))),
                      unit_named(string_at(args, 1, "d"), true).component);
}

Value date_fields(QueryContext&, Arguments args) {
  if (args[0].is_null()) return Value::map({});
  const DateFields f = DatePattern(format_at(args, 1)).parse(args[0].as_string());
  Map out{{"zoneid", Value::string(f.zone.empty() ? "UTC" : f.zone)}};
  const auto put = [&](std::string_view key, const std::optional<int64_t>& field) {
    if (field) out.emplace_back(key, Value::integer(*field));
  };
  put("years", f.year);
  put("months", f.month);
  put("days", f.day);
  put("hours", f.hour);
  put("minutes", f.minute);
  put("seconds", f.second);
  if (f.year && f.month && f.day)
    put("weekdays", graph::week_date_from_days(graph::days_from_civil(*f.year, *f.month, *f.day)).day);
  return Value::map(std::move(out));
}

Value date_convert_format(QueryContext&, Arguments args) {
  if (args[0].as_string().empty()) return {};
  const DateFields fields = DatePattern(args[1].as_string()).parse(args[0].as_string());
  return Value::string(DatePattern(string_at(args, 2, "yyyy-MM-dd")).format(fields));
}

// The parts are those of duration.years, monthsOfYear, days, hours, minutesOfHour and secondsOfMinute.
Value temporal_format_duration(QueryContext&, Arguments args) {
  constexpr std::string_view kLetters = "yYuMLdDhHkKmsAS";
  constexpr std::string_view kComponents[] = {
      "years", "years",         "years",           "monthsOfYear", "monthsOfYear",
      "days",  "days",          "hours",           "hours",        "hours",
      "hours", "minutesOfHour", "secondsOfMinute", "milliseconds", "nanosecondsOfSecond"};
  if (args[0].type() != ValueType::kDuration) throw_type("Duration", args[0]);
  std::string_view pattern = args[1].as_string();
  const std::string name = to_lower(abbreviated(pattern, 40));
  if (name == "iso_date" || name == "iso_local_date") pattern = "yyyy-MM-dd";
  if (name == "iso_time" || name == "iso_local_time") pattern = "HH:mm:ss";
  if (name == "iso_date_time" || name == "iso_local_date_time") pattern = "yyyy-MM-dd'T'HH:mm:ss";
  std::string out;
  for (const FormatLetters& part : split_date_format(pattern, kLetters)) {
    const int64_t n =
        part.letter == 0 ? 0 : component_of(args[0], kComponents[kLetters.find(part.letter)]).as_integer();
    out += part.letter == 0     ? part.text
           : part.letter == 'S' ? fmt::format("{:09}", n).substr(0, part.width)
                                : fmt::format("{:0{}}", n, part.width);
  }
  return Value::string(out);
}

Value temporal_format(QueryContext& context, Arguments args) {
  const Value given[] = {args[0], Value::string(string_at(args, 1, "yyyy-MM-dd"))};
  if (args[0].type() == ValueType::kDuration) return temporal_format_duration(context, given);
  if (!is_temporal(args[0].type())) return Value::string(java_text(context, args[0]));
  return Value::string(DatePattern(given[1].as_string()).format(date_fields_of(args[0])));
}

}  // namespace

void add_date_functions(FunctionTable& table) {
  add_functions(
      table, "Temporal",
      {{"date.currentTimestamp() :: INTEGER", date_current_timestamp,
        "The milliseconds since 1970, by the clock at each call.", kChanges},
       {"date.systemTimezone() :: STRING", date_system_timezone, "The server's time zone, which is UTC."},
       {"date.format(time :: INTEGER, unit = ms :: STRING, format = yyyy-MM-dd HH:mm:ss :: STRING, timezone = '' :: "
        "STRING) :: STRING",
        date_format, "A time since 1970 as text.", kSeesNull},
       {"date.toYears(value :: ANY, format = yyyy-MM-dd HH:mm:ss :: STRING) :: FLOAT", date_to_years,
        "Milliseconds, or the time in a text, in years of 365 days.", kReadsClock},
       {"date.parse(time :: STRING, unit = ms :: STRING, format = yyyy-MM-dd HH:mm:ss :: STRING, timezone = '' :: "
        "STRING) :: INTEGER",
        date_parse, "The time since 1970 that a text stands for.", kSeesNull | kReadsClock},
       {"date.toISO8601(time :: INTEGER, unit = ms :: STRING) :: STRING", date_to_iso,
        "A time since 1970 as text of ISO 8601.", kSeesNull},
       {"date.fromISO8601(time :: STRING) :: INTEGER", date_from_iso,
        "The milliseconds since 1970 that a text of ISO 8601 stands for."},
       {"date.convert(time :: INTEGER, unit :: STRING, toUnit :: STRING) :: INTEGER", date_convert,
        "A time in another unit.", kSeesNull},
       {"date.add(time :: INTEGER, unit :: STRING, addValue :: INTEGER, addUnit :: STRING) :: INTEGER", date_add,
        "A time plus an amount in another unit.", kSeesNull},
       {"date.field(time :: INTEGER, unit = d :: STRING, timezone = UTC :: STRING) :: INTEGER", date_field,
        "One field, such as the day of the month, of milliseconds since 1970."},
       {"date.fields(date :: STRING, pattern = yyyy-MM-dd HH:mm:ss :: STRING) :: MAP", date_fields,
        "The fields in the text of a date or time.", kSeesNull},
       {"date.convertFormat(temporal :: STRING, currentFormat :: STRING, convertTo = yyyy-MM-dd :: STRING) :: STRING",
        date_convert_format,
        "A date or time in another format: a name such as iso_date_time, or a pattern such as dd.MM.yyyy."},
       {"temporal.format(temporal :: ANY, format = yyyy-MM-dd :: STRING) :: STRING", temporal_format,
        "A temporal value as text, by a name such as iso_date_time or a pattern such as dd.MM.yyyy."},
       {"temporal.formatDuration(input :: ANY, format :: STRING) :: STRING", temporal_format_duration,
        "A duration as text, by a pattern such as HH:mm:ss."},
       {"temporal.toZonedTemporal(time :: STRING, format = yyyy-MM-dd HH:mm:ss :: STRING, timezone = UTC :: STRING) :: "
        "ZONED DATETIME",
        temporal_to_zoned, "The date and time that a text stands for, in a time zone.", kSeesNull | kReadsClock}});
}

int64_t unit_millis(std::string_view unit) { return unit_named(unit, false).millis; }

}  // namespace graft::cypher::apoc
