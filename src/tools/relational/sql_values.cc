// The helpers return null if a value does not have the wanted type.

#include "tools/relational/sql_values.h"

#include <absl/strings/escaping.h>

#include <charconv>
#include <cmath>

#include "base/codec.h"
#include "base/user_text.h"
#include "graph/value/calendar.h"
#include "graph/value/nested_value.h"
#include "tables/column_survey.h"
#include "tables/json_text.h"

namespace graft::tools {

using graph::Value;
using graph::ValueType;

namespace {

Value parsed_or_null(std::string_view text, ColumnType type) {
  Result<Value> value = parse_field(text, type, kArrayDelimiter);
  return value.ok() ? std::move(value).value() : Value();
}

Value sql_decimal(std::string_view text, const SqlField& field, SqlLoss* loss) {
  if (field.is_key)
    if (const auto integer = canonical_integer(text)) return Value::integer(*integer);
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return {};
  if (float_keeps_digits(text) || (field.decimals == DecimalForm::kFloat && !field.is_key))
    return Value::floating(number);
  if (!field.is_key) *loss = SqlLoss::kLongDecimal;
  return {};
}

// Returns -1 unless there are two digits at that place.
int two_digits_at(std::string_view text, size_t at) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  return is_digit(text[at]) && is_digit(text[at + 1]) ? (text[at] - '0') * 10 + (text[at + 1] - '0') : -1;
}

// A fast path for "2024-01-31 12:00:00.25+00", with or without the fraction and the offset, which large tables have in
// every row.
Value plain_sql_timestamp(std::string_view text) {
  constexpr size_t kPoint = 19;
  const bool utc = text.ends_with("+00");
  if (utc) text.remove_suffix(3);
  if (text.size() < kPoint || text[10] != ' ' || text[13] != ':' || text[16] != ':') return {};
  if (text.size() > kPoint && text[kPoint] != '.') return {};
  int32_t nanos = 0, unit = 100'000'000;
  for (size_t at = kPoint + 1; at < text.size(); ++at, unit /= 10) {
    if (unit == 0 || text[at] < '0' || text[at] > '9') return {};
    nanos += (text[at] - '0') * unit;
  }
  const int century = two_digits_at(text, 0), years = two_digits_at(text, 2), year = century * 100 + years;
  const int month = two_digits_at(text, 5), day = two_digits_at(text, 8);
  const int64_t hour = two_digits_at(text, 11), minute = two_digits_at(text, 14), second = two_digits_at(text, 17);
  if (century < 0 || years < 0 || month < 1 || month > 12 || day < 1 || day > graph::days_in_month(year, month))
    return {};
  if (hour < 0 || hour > 23 || minute < 0 || minute > 59 || second < 0 || second > 59) return {};
  const int64_t seconds =
      graph::days_from_civil(year, month, day) * graph::kSecondsPerDay + hour * 3600 + minute * 60 + second;
  return utc ? Value::date_time({seconds, nanos, 0, ""}) : Value::local_date_time({seconds, nanos});
}

// In SQLite, a value may have a time or a zone that its column's type lacks. The value then keeps those parts.
Value sql_date_or_timestamp(std::string_view text, ValueType type) {
  constexpr size_t kDateBytes = 10;
  if (text.size() < kDateBytes || text[4] != '-' || text[7] != '-') return {};
  if (text.size() > kDateBytes && (type != ValueType::kDateTime || text.ends_with("+00"))) {
    if (Value plain = plain_sql_timestamp(text); !plain.is_null()) return plain;
    type = text.find_first_of("Z+-[", kDateBytes) == std::string_view::npos ? ValueType::kLocalDateTime
                                                                            : ValueType::kDateTime;
  }
  const size_t zone = text.find_first_of("Z+-", kDateBytes);
  if (zone == std::string_view::npos) return parsed_or_null(text, {type});
  return parsed_or_null(std::string(without_blanks(text.substr(0, zone))).append(text.substr(zone)), {type});
}

std::string_view without_padding(std::string_view text) { return text.substr(0, text.find_last_not_of(' ') + 1); }

// Reads PostgreSQL's "(1,2)", and PostGIS's hexadecimal, little-endian EWKB.
Value sql_point(std::string_view text) {
  constexpr uint32_t kPoint = 1, kHasHeight = 0x80000000, kHasSrid = 0x20000000;
  constexpr uint32_t kCartesian = 7203, kCartesian3d = 9157, kWgs84 = 4326, kWgs84WithHeight = 4979;
  graph::Point point{kCartesian, 0, 0, 0};
  if (const size_t comma = text.find(',');
      text.starts_with('(') && text.ends_with(')') && comma != std::string_view::npos) {
    const Value x = parsed_or_null(text.substr(1, comma - 1), {ValueType::kFloat});
    const Value y = parsed_or_null(text.substr(comma + 1, text.size() - comma - 2), {ValueType::kFloat});
    if (x.is_null() || y.is_null()) return {};
    point = {kCartesian, x.as_float(), y.as_float(), 0};
  } else if (text.starts_with("01") && text.find_first_not_of("0123456789ABCDEF") == std::string_view::npos) {
    const std::string bytes = absl::HexStringToBytes({text.data() + 2, text.size() - 2});
    ByteReader in(bytes);
    const uint32_t shape = in.u32(), srid = (shape & kHasSrid) != 0 ? in.u32() : 0;
    const bool geographic = srid == kWgs84 || srid == kWgs84WithHeight;
    if ((shape & kHasHeight) != 0) point = {geographic ? kWgs84WithHeight : kCartesian3d, in.f64(), in.f64(), in.f64()};
    else point = {geographic ? kWgs84 : kCartesian, in.f64(), in.f64(), 0};
    if (!in.ok() || !in.done() || (shape & ~(kHasHeight | kHasSrid)) != kPoint) return {};
    if (geographic && (std::fabs(point.x) > 180 || std::fabs(point.y) > 90)) return {};
  } else {
    return parsed_or_null(text, {ValueType::kPoint});
  }
  return std::isfinite(point.x) && std::isfinite(point.y) && std::isfinite(point.z) ? Value::point(point) : Value();
}

Value sql_scalar(std::string_view text, ColumnType type, const SqlField& field, SqlLoss* loss) {
  switch (type.element) {
    case ValueType::kInteger: {
      const auto integer = canonical_integer(text);
      return integer ? Value::integer(*integer) : parsed_or_null(text, type);
    }
    case ValueType::kFloat: return sql_decimal(text, field, loss);
    case ValueType::kDate:
    case ValueType::kLocalDateTime:
    case ValueType::kDateTime: return sql_date_or_timestamp(text, type.element);
    case ValueType::kLocalTime:
      if (text.find(':') != 2) return {};
      return parsed_or_null(text,
                            {text.find_first_of("Z+-") == std::string_view::npos ? type.element : ValueType::kTime});
    case ValueType::kPoint: return sql_point(text);
    case ValueType::kBytes:
      if (!text.starts_with("\\x")) return parsed_or_null(text, type);
      return Value::bytes(absl::HexStringToBytes({text.data() + 2, text.size() - 2}));
    default: return parsed_or_null(text, type);
  }
}

// A property cannot hold nulls, further dimensions or a lower bound. Source: PostgreSQL's manual, "Array Input and
// Output Syntax".
Value postgres_array(std::string_view text, SqlField field, SqlLoss* loss) {
  const ValueType element = field.type.element;
  field.is_key = false;
  if (!text.starts_with('{') || text.starts_with("{{")) return {};
  graph::List items;
  for (size_t at = 1; at + 1 < text.size(); ++at) {
    const bool quoted = text[at] == '"';
    std::string item;
    for (at += quoted ? 1 : 0; at + 1 < text.size() && text[at] != (quoted ? '"' : ','); ++at)
      item += text[at] == '\\' ? text[++at] : text[at];
    if (quoted) ++at;
    else if (item == "NULL") return {};
    if (items.emplace_back(sql_scalar(field.padded ? without_padding(item) : item, {element}, field, loss)).type() !=
        element)
      return {};
  }
  const Value list = Value::list(std::move(items));
  return is_plain(list) ? list : Value();
}

Value sql_text_value(std::string_view text, const SqlField& field, SqlDialect dialect, SqlLoss* loss) {
  const ColumnType type = field.type;
  if (field.padded) text = without_padding(text);
  if (type.form == ColumnType::Form::kNested) {
    const bool quotes = field.decimals != DecimalForm::kFloat && !first_rounded_number(text).empty();
    Result<Value> value = parse_field(quotes ? with_rounded_numbers_quoted(text) : text, type, kArrayDelimiter);
    const bool is_long_list = value.ok() && is_long_number_list(*value);
    if (is_long_list) value = long_number_list_as(field.decimals, *value);
    if (!value.ok()) *loss = SqlLoss::kUnconverted;
    else if ((quotes || is_long_list) && field.decimals == DecimalForm::kUnchosen) *loss = SqlLoss::kLongDecimal;
    // No constraint can hold a nested value, so a key stays text.
    if (value.ok() && !field.is_key) return std::move(value).value();
  } else if (type.declared() && type != ColumnType{ValueType::kString}) {
    Value value;
    if (type.form == ColumnType::Form::kSingle) value = sql_scalar(text, type, field, loss);
    else if (type.form == ColumnType::Form::kList && dialect == SqlDialect::kPostgres)
      value = postgres_array(text, field, loss);
    else value = parsed_or_null(text, type);
    if (!value.is_null()) return value;
    if (*loss == SqlLoss::kNone) *loss = SqlLoss::kUnconverted;
  } else if (!field.unsupported_type.empty()) {
    *loss = SqlLoss::kUnsupportedType;
  }
  if (valid_utf8_bytes(text) == text.size()) return Value::string(text);
  *loss = SqlLoss::kNotUtf8;
  return Value::bytes(text);
}

// A number never becomes a date, because its unit and its epoch are unknown.
Value sql_typed_value(Value value, ColumnType type, SqlLoss* loss) {
  using enum ValueType;
  if (!type.declared() || type.form == ColumnType::Form::kNested || value.type() == type.element) return value;
  constexpr int64_t kExactInFloat = int64_t{1} << 53;
  if (value.type() == kInteger) {
    const int64_t integer = value.as_integer();
    if (type.element == kBoolean && (integer == 0 || integer == 1)) return Value::boolean(integer == 1);
    if (type.element == kFloat && integer >= -kExactInFloat && integer <= kExactInFloat)
      return Value::floating(value.as_number());
  }
  if (value.is_number() && type.element == kString) return Value::string(field_text(value));
  *loss = SqlLoss::kUnconverted;
  return value;
}

}  // namespace

Value sql_value(const env::SqlCell& cell, const SqlField& field, SqlDialect dialect, SqlLoss* loss) {
  using enum env::SqlCell::Kind;
  switch (cell.kind) {
    case kText: return sql_text_value(cell.text, field, dialect, loss);
    case kInteger: return sql_typed_value(Value::integer(cell.integer), field.type, loss);
    case kFloat: return sql_typed_value(Value::floating(cell.floating), field.type, loss);
    case kBytes: return sql_typed_value(Value::bytes(cell.text), field.type, loss);
    default: return {};
  }
}

}  // namespace graft::tools
