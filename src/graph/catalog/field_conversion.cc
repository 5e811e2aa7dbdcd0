// The types of TuGraph's fields, and the conversions that it makes when a field is written.

#include "graph/catalog/schema_check.h"

#include <charconv>
#include <cmath>
#include <limits>

#include "base/error_detail.h"
#include "graph/value/calendar.h"
#include "graph/value/geometry.h"
#include "graph/value/nested_value.h"
#include "graph/value/vector.h"

namespace graft::graph {
namespace {

// Drops a float's fraction.
template <class Integer>
std::optional<Value> to_integer_field(const Value& value) {
  int64_t number = 0;
  if (value.type() == ValueType::kInteger) number = value.as_integer();
  else if (value.type() == ValueType::kFloat && std::fabs(value.as_float()) < 0x1p63)
    number = static_cast<int64_t>(value.as_float());
  else return std::nullopt;
  if (number < std::numeric_limits<Integer>::min() || number > std::numeric_limits<Integer>::max()) return std::nullopt;
  return Value::integer(number);
}

std::optional<Value> to_bool_field(const Value& value) {
  if (value.type() == ValueType::kInteger) return Value::boolean(value.as_integer() != 0);
  return value.type() == ValueType::kBoolean ? std::optional(value) : std::nullopt;
}

std::optional<Value> to_double_field(const Value& value) {
  return value.is_number() ? std::optional(Value::floating(value.as_number())) : std::nullopt;
}

// Rounds to 32 bits, and keeps the shortest decimal number with these bits: 7.3, not 7.300000190734863.
std::optional<Value> to_float_field(const Value& value) {
  if (!value.is_number()) return std::nullopt;
  double number = value.as_number();
  if (!std::isfinite(number)) return value;
  if (std::fabs(number) >= 0x1.ffffffp127) return std::nullopt;  // would round to infinity
  const auto rounded = static_cast<float>(number);
  if (double{rounded} != number) {
    char digits[32];
    std::from_chars(digits, std::to_chars(digits, std::end(digits), rounded).ptr, number);
  }
  return Value::floating(number);
}

std::optional<Value> to_vector_field(const Value& value) {
  if (value.type() == ValueType::kVector) return to_vector_field(vector_as_list(value));
  if (value.is_packed()) return value;
  if (value.type() != ValueType::kList) return std::nullopt;
  List floats;
  for (const Value& item : value.as_list()) {
    if (!item.is_number()) return std::nullopt;
    floats.push_back(Value::floating(item.as_number()));
  }
  return Value::list(std::move(floats));
}

// Consumes one of the separators, if any are given, and up to `digits` digits. Returns the number, or -1 on a mismatch.
int take_date_part(std::string_view* text, std::string_view separators, size_t digits) {
  if (!separators.empty()) {
    if (text->empty() || separators.find(text->front()) == std::string_view::npos) return -1;
    text->remove_prefix(1);
  }
  const std::string_view number = text->substr(0, std::min(text->find_first_not_of("0123456789"), digits));
  int part = -1;
  std::from_chars(number.data(), number.data() + number.size(), part);
  text->remove_prefix(number.size());
  return part;
}

// y-m-d, y-m-d h:m:s or y-m-d h:m:s.fraction; a T may stand for the blank.
std::optional<LocalDateTime> parse_field_time(std::string_view text) {
  const int year = take_date_part(&text, "", 4), month = take_date_part(&text, "-", 2);
  const int day = take_date_part(&text, "-", 2);
  if (year < 0 || month < 1 || month > 12 || day < 1 || day > days_in_month(year, month)) return std::nullopt;
  LocalDateTime time{days_from_civil(year, month, day) * kSecondsPerDay, 0};
  if (text.empty()) return time;
  const int64_t hour = take_date_part(&text, " T", 2), minute = take_date_part(&text, ":", 2);
  const int64_t second = take_date_part(&text, ":", 2);
  if (hour < 0 || hour > 23 || minute < 0 || minute > 59 || second < 0 || second > 59) return std::nullopt;
  time.seconds += (hour * 60 + minute) * 60 + second;
  if (text.empty()) return time;
  size_t digits = text.size() - 1;
  time.nanos = take_date_part(&text, ".", 9);
  if (time.nanos < 0 || !text.empty()) return std::nullopt;
  for (; digits < 9; ++digits) time.nanos *= 10;
  return time;
}

// A zoned value stays as it is: applications read its zone back, and compare it with other zoned values.
std::optional<Value> to_datetime_field(const Value& value) {
  if (value.type() == ValueType::kLocalDateTime || value.type() == ValueType::kDateTime) return value;
  if (value.type() == ValueType::kDate) return Value::local_date_time({value.as_date().days * kSecondsPerDay, 0});
  if (value.type() != ValueType::kString) return std::nullopt;
  const std::optional<LocalDateTime> time = parse_field_time(value.as_string());
  return time ? std::optional(Value::local_date_time(*time)) : std::nullopt;
}

std::optional<Value> to_date_field(const Value& value) {
  const std::optional<Value> time = to_datetime_field(value);
  if (!time) return std::nullopt;
  const int64_t seconds = time->type() == ValueType::kDateTime
                              ? time->as_date_time().seconds + time->as_date_time().offset_seconds
                              : time->as_local_date_time().seconds;
  return Value::date({floor_div(seconds, kSecondsPerDay)});
}

template <GeometryKind kind>
std::optional<Value> to_geometry_field(const Value& value) {
  if (kind == GeometryKind::kPoint && value.type() == ValueType::kPoint) return value;
  const std::optional<Geometry> geometry = geometry_of(value);
  return geometry && geometry->kind == kind ? std::optional(geometry_value(*geometry)) : std::nullopt;
}

template <ValueType type>
std::optional<Value> to_plain_field(const Value& value) {
  return value.type() == type ? std::optional(value) : std::nullopt;
}

struct FieldType {
  std::string_view name;
  std::optional<Value> (*convert)(const Value&);
};
constexpr FieldType kFieldTypes[] = {
    {"STRING", to_plain_field<ValueType::kString>},
    {"INT64", to_integer_field<int64_t>},
    {"INT32", to_integer_field<int32_t>},
    {"INT16", to_integer_field<int16_t>},
    {"INT8", to_integer_field<int8_t>},
    {"DOUBLE", to_double_field},
    {"FLOAT", to_float_field},
    {"BOOL", to_bool_field},
    {"DATE", to_date_field},
    {"DATETIME", to_datetime_field},
    {"BLOB", to_plain_field<ValueType::kBytes>},
    {"FLOAT_VECTOR", to_vector_field},
    {"POINT", to_geometry_field<GeometryKind::kPoint>},
    {"LINESTRING", to_geometry_field<GeometryKind::kLineString>},
    {"POLYGON", to_geometry_field<GeometryKind::kPolygon>},
};

const FieldType* find_field_type(std::string_view name) {
  for (const FieldType& type : kFieldTypes)
    if (type.name == name) return &type;
  return nullptr;
}

}  // namespace

bool is_field_type(std::string_view type) { return find_field_type(type) != nullptr; }

bool is_shape_type(std::string_view type) { return type == "LINESTRING" || type == "POLYGON"; }

Status fit_field(const SchemaField& field, Value* value) {
  const FieldType* type = find_field_type(field.type);
  if (value->is_null() || type == nullptr) return {};
  std::optional<Value> converted = type->convert(*value);
  // A list of integers and floats becomes a plain one in a field for vectors.
  if (converted && (is_nested(*converted) || value->type() == ValueType::kMap)) converted.reset();
  if (!converted) {
    return Error{ErrorCode::kConstraintViolation,
                 "Field `" + field.name + "` is " + field.type + ": " + to_text(*value) + " (" +
                     std::string(type_name(value->type())) + ") does not fit",
                 ErrorDetail::kPropertyType};
  }
  *value = std::move(*converted);
  return {};
}

}  // namespace graft::graph
