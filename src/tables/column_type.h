#pragma once

// The types of columns, and values as the text of a field. Source: Neo4j's operations manual, "Import". Any thread.

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "graph/value/vector.h"

namespace graft::tools {

struct ColumnType {
  enum class Form : uint8_t {
    kSingle,
    kList,       // elements between array delimiters; with kBytes, the bytes as numbers
    kJson,       // a plain value as JSON text
    kBracketed,  // a list as in bracketed_list.h; without an element type, each list has the narrowest that holds it
    kNested,     // any storable value as JSON text
    kTyped,      // any storable value as typed JSON, which keeps dates and points
  };
  graph::ValueType element = graph::ValueType::kNull;  // kNull: not declared
  Form form = Form::kSingle;
  graph::CoordinateType coordinates = graph::CoordinateType::kFloat32;  // of a vector
  uint16_t dimensions = 0;                                              // of a vector; 0: any

  bool declared() const { return *this != ColumnType{}; }
  auto operator<=>(const ColumnType&) const = default;
};

inline constexpr char kArrayDelimiter = ';';

// "long", "date[]", "json", "nested", "list"; case-insensitive.
std::optional<ColumnType> parse_column_type(std::string_view name);
// One of the options in "vector{coordinateType:float,dimensions:3}". False: not such an option.
bool set_vector_option(std::string_view key, std::string_view value, ColumnType* type);
std::string column_type_name(ColumnType type);
ColumnType column_type_of(const graph::Value& storable);
// The type in which a column has to be read to match these stored values. Not declared if they disagree.
ColumnType type_of_stored(std::span<const graph::Value> values);

// The storable value, or null, that a field's text stands for. Without a declared type that is a string.
Result<graph::Value> parse_field(std::string_view text, ColumnType type, char array_delimiter);
// The same for a field that has a type of its own, as in JSON. Without a declared type it keeps that.
Result<graph::Value> convert_field(const graph::Value& value, ColumnType type, char array_delimiter);
// Returns the value as a property holds it, even if it is a map or a nested list. Null stays null.
Result<graph::Value> nested_field(const graph::Value& value);
// Text that parse_field reads back as the same value, unless a list's strings are empty or contain kArrayDelimiter.
std::string field_text(const graph::Value& storable);

// Parses an integer in canonical form: "7", but not "07" or "+7".
std::optional<int64_t> canonical_integer(std::string_view text);
// The integer in "7.0", which pandas writes once a column has had a gap.
std::optional<int64_t> integer_with_point(std::string_view text);
std::string_view without_blanks(std::string_view text);

}  // namespace graft::tools
