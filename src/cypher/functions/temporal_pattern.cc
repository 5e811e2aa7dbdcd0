#include "cypher/functions/temporal_pattern.h"

#include "base/utf8.h"
#include "cypher/functions/duration_pattern.h"
#include "cypher/functions/function_helpers.h"
#include "cypher/functions/temporal_fields.h"
#include "graph/value/calendar.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

// Null: the fields do not give such a value.
Value temporal_of_fields(ValueType type, const DateFields& f) {
  TemporalParts parts;
  if (f.year && f.month && f.day && *f.year <= graph::kMaxYear)
    parts.days = graph::days_from_civil(*f.year, *f.month, *f.day);
  if (f.hour) {
    const int64_t seconds = (int64_t{*f.hour} * 60 + f.minute.value_or(0)) * 60 + f.second.value_or(0);
    parts.nanos_of_day = seconds * graph::kNanosPerSecond + f.nanos.value_or(0);
  }
  if (has_date(type) ? !parts.days : !parts.nanos_of_day) return {};
  const bool named = !f.zone.empty() && type == ValueType::kDateTime;
  if (named && f.offset_seconds) {  // the offset tells the instant, also in an hour that the region has twice
    parts.zone = Zone{*f.offset_seconds, {}};
    const graph::DateTime instant = put_together(type, parts).as_date_time();
    return Value::date_time(at_instant(parse_zone(f.zone), instant.seconds, instant.nanos));
  }
  if (named) parts.zone = parse_zone(f.zone);
  else if (f.offset_seconds) parts.zone = Zone{*f.offset_seconds, {}};
  else if (type == ValueType::kTime && !f.zone.empty()) return {};
  return put_together(type, parts);
}

}  // namespace

DateFields date_fields_of(const Value& temporal) {
  const TemporalParts parts = take_apart(temporal);
  DateFields f;
  if (parts.days) {
    const graph::CivilDate date = graph::civil_from_days(*parts.days);
    f.year = date.year;
    f.month = date.month;
    f.day = date.day;
  }
  if (parts.nanos_of_day) {
    const auto seconds = static_cast<int>(*parts.nanos_of_day / graph::kNanosPerSecond);
    f.hour = seconds / 3600;
    f.minute = seconds / 60 % 60;
    f.second = seconds % 60;
    f.nanos = static_cast<int>(*parts.nanos_of_day % graph::kNanosPerSecond);
  }
  if (temporal.type() == ValueType::kTime) f.offset_seconds = temporal.as_time().offset_seconds;
  if (temporal.type() == ValueType::kDateTime) {
    f.offset_seconds = temporal.as_date_time().offset_seconds;
    f.zone = temporal.as_date_time().zone;
  }
  return f;
}

std::string format_temporal(const Value& value, std::string_view pattern) {
  if (value.type() == ValueType::kDuration) return format_duration(value.as_duration(), pattern);
  return DatePattern(pattern).format(date_fields_of(value));
}

Value parse_temporal_in(ValueType type, const Value& text, const Value& pattern) {
  const std::string_view input = string_argument(text), format = string_argument(pattern);
  Value out;
  if (type == ValueType::kDuration) {
    if (const std::optional<graph::Duration> duration = read_duration(input, format)) out = Value::duration(*duration);
  } else if (const std::optional<DateFields> fields = DatePattern(format).read(input)) {
    out = temporal_of_fields(type, *fields);
  }
  if (!out.is_null()) return out;
  throw_error(ErrorCode::kSyntax, "Pattern, `" + std::string(format) + "`, does not match input, `" +
                                      abbreviated(input, 200) + "`, or lacks fields of a " +
                                      std::string(graph::type_name(type)));
}

}  // namespace graft::cypher
