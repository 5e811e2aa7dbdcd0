#include "cypher/typed_json.h"

#include <absl/strings/escaping.h>
#include <absl/strings/numbers.h>

#include <algorithm>
#include <cstdio>
#include <optional>
#include <utility>

#include "base/check.h"
#include "cypher/query.h"
#include "graph/value/json_text.h"
#include "graph/value/vector.h"

namespace graft::cypher {
namespace {

using graph::Value;
using graph::ValueType;

Error bad_typed_json(std::string message) { return {ErrorCode::kRequestInvalid, std::move(message)}; }

std::optional<Value> point_of_typed_text(const std::string& text) {
  graph::Point p{};
  int end = 0;
  const char* in = text.c_str();
  const auto whole = [&] { return end > 0 && static_cast<size_t>(end) == text.size(); };
  // NOLINTBEGIN(bugprone-unchecked-string-to-number-conversion): the SRID is checked, and coordinates have no range
  if (std::sscanf(in, "SRID=%u;POINT (%lf %lf)%n", &p.srid, &p.x, &p.y, &end) == 3 && whole() &&
      (p.srid == 7203 || p.srid == 4326))
    return Value::point(p);
  if (std::sscanf(in, "SRID=%u;POINT Z (%lf %lf %lf)%n", &p.srid, &p.x, &p.y, &p.z, &end) == 4 && whole() &&
      (p.srid == 9157 || p.srid == 4979))
    return Value::point(p);
  // NOLINTEND(bugprone-unchecked-string-to-number-conversion)
  return std::nullopt;
}

constexpr std::pair<std::string_view, ValueType> kTypedTemporals[] = {
    {"Date", ValueType::kDate},
    {"Time", ValueType::kTime},
    {"LocalTime", ValueType::kLocalTime},
    {"ZonedDateTime", ValueType::kDateTime},
    {"OffsetDateTime", ValueType::kDateTime},
    {"LocalDateTime", ValueType::kLocalDateTime},
    {"Duration", ValueType::kDuration},
};

// Returns nullopt if the type is unknown or the text is invalid for it.
std::optional<Value> value_of_typed_text(std::string_view type, const std::string& text) {
  int64_t integer = 0;
  double number = 0;
  std::string bytes;
  if (type == "String") return Value::string(text);
  if (type == "Integer" && absl::SimpleAtoi(text, &integer)) return Value::integer(integer);
  if (type == "Float" && absl::SimpleAtod(text, &number)) return Value::floating(number);
  if (type == "Base64" && absl::Base64Unescape(text, &bytes)) return Value::bytes(bytes);
  if (type == "Point") return point_of_typed_text(text);
  if (type == "UUID") {
    const Value uuid = graph::parse_uuid(text);
    return uuid.is_null() ? std::nullopt : std::optional(uuid);
  }
  for (const auto& [name, temporal] : kTypedTemporals) {
    if (name != type) continue;
    Result<Value> value = cypher::temporal_from_text(temporal, text);
    return value.ok() ? std::optional(std::move(*value)) : std::nullopt;
  }
  return std::nullopt;
}

// A number may come as text, or as a number of JSON.
std::optional<Value> value_of_typed_scalar(std::string_view type, const Value& given) {
  if (type == "Integer" && given.type() == ValueType::kInteger) return given;
  if (type == "Float" && given.is_number()) return Value::floating(given.as_number());
  return given.type() == ValueType::kString ? value_of_typed_text(type, std::string(given.as_string())) : std::nullopt;
}

Result<Value> vector_of_typed(const Value& value) {
  const Error wrong = bad_typed_json(
      "A Vector has coordinatesType (INT8, INT16, INT32, INT64, FLOAT32 or FLOAT64) and coordinates, a list of such "
      "numbers as text.");
  const Value *name = value.find("coordinatesType"), *texts = value.find("coordinates");
  if (name == nullptr || name->type() != ValueType::kString || texts == nullptr || texts->type() != ValueType::kList)
    return wrong;
  const auto* const named = std::ranges::find(kJsonCoordinateTypes, name->as_string());
  if (named == std::end(kJsonCoordinateTypes)) return wrong;
  graph::List numbers;
  for (const Value& text : texts->as_list()) {
    std::optional<Value> number = value_of_typed_scalar(named->starts_with("INT") ? "Integer" : "Float", text);
    if (!number) return wrong;
    numbers.push_back(*std::move(number));
  }
  Result<Value> made =
      graph::make_vector(numbers, static_cast<graph::CoordinateType>(named - std::begin(kJsonCoordinateTypes)));
  if (!made.ok()) return bad_typed_json(made.error().message);
  return made;
}

// Well-known text, with the SRID in front.
std::string typed_point_text(const graph::Point& p) {
  const bool three = p.srid == 9157 || p.srid == 4979;
  return three ? fmt::format("SRID={};POINT Z ({} {} {})", p.srid, json_float_text(p.x), json_float_text(p.y),
                             json_float_text(p.z))
               : fmt::format("SRID={};POINT ({} {})", p.srid, json_float_text(p.x), json_float_text(p.y));
}

TypedText typed_scalar_text(const Value& value) {
  switch (value.type()) {
    case ValueType::kString: return {"String", std::string(value.as_string())};
    case ValueType::kInteger: return {"Integer", std::to_string(value.as_integer())};
    case ValueType::kFloat: {  // state sums see the sign of a NaN
      const double number = value.as_float();
      return {"Float", std::isnan(number) && std::signbit(number) ? "-NaN" : json_float_text(number)};
    }
    case ValueType::kUuid: return {"UUID", graph::to_text(value)};
    default: return typed_text(value, graph::ZeroSeconds::kWrite);
  }
}

}  // namespace

TypedText typed_text(const Value& value, graph::ZeroSeconds seconds) {
  switch (value.type()) {
    case ValueType::kDate: return {"Date", graph::iso_text(value.as_date())};
    case ValueType::kLocalTime: return {"LocalTime", graph::iso_text(value.as_local_time(), seconds)};
    case ValueType::kTime: return {"Time", graph::iso_text(value.as_time(), seconds)};
    case ValueType::kLocalDateTime: return {"LocalDateTime", graph::iso_text(value.as_local_date_time(), seconds)};
    case ValueType::kDateTime:
      return {value.as_date_time().zone.empty() ? "OffsetDateTime" : "ZonedDateTime",
              graph::iso_text(value.as_date_time(), seconds)};
    case ValueType::kDuration: return {"Duration", graph::iso_text(value.as_duration())};
    default: GRAFT_CHECK(value.type() == ValueType::kPoint); return {"Point", typed_point_text(value.as_point())};
  }
}

void append_typed_json(const Value& value, std::string* out) {
  const auto open = [out](const char* type) {
    fmt::format_to(std::back_inserter(*out), R"({{"$type":"{}","_value":)", type);
  };
  const char* comma = "";
  if (value.type() == ValueType::kMap) {
    open("Map");
    *out += '{';
    for (const auto& [key, item] : value.as_map()) {
      *out += std::exchange(comma, ",");
      graph::append_json_string(key, out);
      *out += ':';
      append_typed_json(item, out);
    }
    *out += '}';
  } else if (value.type() == ValueType::kList) {
    open("List");
    *out += '[';
    for (const Value& item : value.items()) {
      *out += std::exchange(comma, ",");
      append_typed_json(item, out);
    }
    *out += ']';
  } else if (value.is_null() || value.type() == ValueType::kBoolean) {
    open(value.is_null() ? "Null" : "Boolean");
    *out += graph::to_text(value);
  } else {
    const TypedText scalar = typed_scalar_text(value);
    open(scalar.type);
    graph::append_json_string(scalar.text, out);
  }
  *out += '}';
}

Result<Value> value_of_typed(const Value& typed) {
  const Value* type = typed.type() == ValueType::kMap ? typed.find("$type") : nullptr;
  const Value* value = type == nullptr ? nullptr : typed.find("_value");
  if (value == nullptr || type->type() != ValueType::kString)
    return bad_typed_json("In typed JSON each value is an object of $type and _value.");
  const std::string_view name = type->as_string();
  if (name == "Null" && value->is_null()) return Value();
  if (name == "Boolean" && value->type() == ValueType::kBoolean) return *value;
  if (name == "Vector" && value->type() == ValueType::kMap) return vector_of_typed(*value);
  if (name == "List" && value->type() == ValueType::kList) {
    graph::List list;
    for (const Value& item : value->as_list()) {
      GRAFT_TRY_ASSIGN(Value element, value_of_typed(item));
      list.push_back(std::move(element));
    }
    return Value::list(std::move(list));
  }
  if (name == "Map" && value->type() == ValueType::kMap) {
    graph::Map map;
    for (const auto& [key, item] : value->as_map()) {
      GRAFT_TRY_ASSIGN(Value entry, value_of_typed(item));
      map.emplace_back(key, std::move(entry));
    }
    return Value::map(std::move(map));
  }
  if (std::optional<Value> read = value_of_typed_scalar(name, *value)) return *std::move(read);
  return bad_typed_json(
      fmt::format("{} is not a value of type {}, or that type cannot be a parameter.", graph::to_text(*value), name));
}

}  // namespace graft::cypher
