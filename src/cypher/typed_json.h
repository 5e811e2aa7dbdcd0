#pragma once

// Typed JSON, in which each value is an object of $type and _value. The Query API speaks this form, and exports use it
// for nested values. Source: neo4j.com/docs/query-api, "Typed JSON". Any thread.

#include <fmt/format.h>

#include <cmath>
#include <concepts>
#include <string>
#include <string_view>

#include "base/result.h"
#include "graph/value/calendar.h"
#include "graph/value/value.h"

namespace graft::cypher {

// The coordinatesType of a typed vector, by graph::CoordinateType.
inline constexpr std::string_view kJsonCoordinateTypes[] = {"INT8", "INT16", "INT32", "INT64", "FLOAT32", "FLOAT64"};

// The shortest text that reads back as the same float or double.
std::string json_float_text(std::floating_point auto number) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number > 0 ? "Infinity" : "-Infinity";
  std::string text = fmt::format("{}", number);
  if (text.find_first_of(".e") == std::string::npos) text += ".0";
  return text;
}

struct TypedText {
  const char* type;
  std::string text;
};
// For a temporal value or a point.
TypedText typed_text(const graph::Value& value, graph::ZeroSeconds seconds);

// For a value that may stand inside a stored map, which excludes entities, byte arrays and vectors.
void append_typed_json(const graph::Value& value, std::string* out);

// The value that typed JSON stands for, after graph::read_json. kRequestInvalid.
Result<graph::Value> value_of_typed(const graph::Value& typed);

}  // namespace graft::cypher
