#include "tables/column_type.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <map>
#include <set>

#include "cypher/query.h"
#include "cypher/typed_json.h"
#include "graph/value/json_text.h"
#include "graph/value/nested_value.h"
#include "tables/bad_input.h"
#include "tables/bracketed_list.h"
#include "tables/column_survey.h"
#include "tables/json_text.h"

namespace graft::tools {

using graph::Value;
using graph::ValueType;

namespace {

// The first name of a type is the one that is written.
constexpr std::pair<std::string_view, ValueType> kColumnTypeNames[] = {
    {"long", ValueType::kInteger},      {"int", ValueType::kInteger},
    {"integer", ValueType::kInteger},   {"short", ValueType::kInteger},
    {"byte", ValueType::kInteger},      {"double", ValueType::kFloat},
    {"float", ValueType::kFloat},       {"boolean", ValueType::kBoolean},
    {"bool", ValueType::kBoolean},      {"string", ValueType::kString},
    {"char", ValueType::kString},       {"base64", ValueType::kBytes},
    {"date", ValueType::kDate},         {"localtime", ValueType::kLocalTime},
    {"time", ValueType::kTime},         {"localdatetime", ValueType::kLocalDateTime},
    {"datetime", ValueType::kDateTime}, {"duration", ValueType::kDuration},
    {"point", ValueType::kPoint},       {"uuid", ValueType::kUuid},
    {"vector", ValueType::kVector},
};
// In the order of CoordinateType.
constexpr std::string_view kCoordinateNames[] = {"byte", "short", "int", "long", "float", "double"};
constexpr ColumnType kByteArrayType{ValueType::kBytes, ColumnType::Form::kList};

// Debian's Abseil has a string_view of its own.
absl::string_view for_absl(std::string_view text) { return {text.data(), text.size()}; }

template <class T>
std::optional<T> parse_field_number(std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  T number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

// {x: 1, y: 2}, {latitude: 55.6, longitude: 12.9, height: 3}, with crs or srid. Null: malformed.
Value parse_point_field(std::string_view text) {
  if (!text.starts_with('{') || !text.ends_with('}')) return {};
  std::string inner = absl::AsciiStrToLower(for_absl(text.substr(1, text.size() - 2)));
  std::erase_if(inner, [](char c) { return c == ' ' || c == '"' || c == '\''; });
  const std::map<std::string, std::string> parts = absl::StrSplit(inner, absl::ByAnyChar(",:"));
  size_t used = 0;
  const auto part = [&](const char* name) -> std::string {
    used += parts.count(name);
    return parts.contains(name) && parts.at(name) != "null" ? parts.at(name) : "";
  };
  const bool degrees = parts.contains("latitude");
  const auto x = parse_field_number<double>(part(degrees ? "longitude" : "x"));
  const auto y = parse_field_number<double>(part(degrees ? "latitude" : "y"));
  const std::string height = part(parts.contains("height") ? "height" : "z"), crs = part("crs"), srid = part("srid");
  const bool flat = height.empty(), geographic = degrees || crs.starts_with("wgs") || srid.starts_with('4');
  const auto z = parse_field_number<double>(flat ? "0" : height);
  const uint32_t code = geographic ? (flat ? 4326 : 4979) : (flat ? 7203 : 9157);
  const std::string name = std::string(geographic ? "wgs-84" : "cartesian") + (flat ? "" : "-3d");
  if (!x || !y || !z || used != parts.size()) return {};
  if ((!crs.empty() && crs != name) || (!srid.empty() && srid != std::to_string(code))) return {};
  return Value::point({code, *x, *y, *z});
}

// Null: malformed.
Value parse_single_field(std::string_view text, ValueType type) {
  if (type == ValueType::kInteger) {
    const auto number = parse_field_number<int64_t>(text);
    return number ? Value::integer(*number) : Value();
  }
  if (type == ValueType::kFloat) {
    const auto number = parse_field_number<double>(text);
    return number ? Value::floating(*number) : Value();
  }
  if (bool truth = false; type == ValueType::kBoolean)
    return absl::SimpleAtob(for_absl(text), &truth) ? Value::boolean(truth) : Value();
  if (std::string bytes; type == ValueType::kBytes)
    return absl::Base64Unescape(for_absl(text), &bytes) ? Value::bytes(bytes) : Value();
  if (type == ValueType::kPoint) return parse_point_field(text);
  if (type == ValueType::kUuid) return graph::parse_uuid(text);
  std::string iso(text);
  std::ranges::replace(iso, ' ', 'T');  // SQL and spreadsheets put a space before the time
  const Result<Value> value = cypher::temporal_from_text(type, iso);
  return value.ok() ? *value : Value();
}

Error wrong_field_type(std::string_view shown, ColumnType type) {
  const bool temporal = type.element >= ValueType::kDate && type.element <= ValueType::kDuration;
  return bad_input("{} is not of type {}{}", excerpt(shown), column_type_name(type), temporal ? " (in ISO 8601)" : "");
}

bool has_elements(ColumnType type) {
  using enum ColumnType::Form;
  return type.form == kList || type.form == kBracketed || type.element == ValueType::kVector;
}

// next_item(type) converts the next of `count` items.
template <class NextItem>
Result<Value> collect_list_field(size_t count, ColumnType type, NextItem next_item) {
  const bool vector = type.element == ValueType::kVector;
  if (vector && type.dimensions != 0 && count != type.dimensions)
    return bad_input("the vector has {} dimensions instead of {}", count, type.dimensions);
  const bool whole = vector ? type.coordinates < graph::CoordinateType::kFloat32 : type == kByteArrayType;
  const ColumnType element{whole ? ValueType::kInteger : vector ? ValueType::kFloat : type.element};
  graph::List list;
  std::string bytes;
  if (type != kByteArrayType) list.reserve(count);
  for (size_t i = 0; i < count; ++i) {
    GRAFT_TRY_ASSIGN(Value value, next_item(element));
    if (value.is_null()) return bad_input("a list cannot have an empty element");
    if (type != kByteArrayType) list.push_back(std::move(value));
    else if (value.as_integer() < INT8_MIN || value.as_integer() > UINT8_MAX)
      return wrong_field_type(to_text(value), type);
    else bytes.push_back(static_cast<char>(value.as_integer()));
  }
  if (vector) return graph::make_vector(list, type.coordinates);
  return type == kByteArrayType ? Value::bytes(bytes) : Value::list(std::move(list));
}

Result<Value> convert_list_field(const graph::List& items, ColumnType type) {
  auto item = items.begin();
  return collect_list_field(items.size(), type,
                            [&](ColumnType element) { return convert_field(*item++, element, kArrayDelimiter); });
}

Result<Value> parse_bracketed_field(std::string_view text, ColumnType type) {
  const auto items = split_bracketed_list(text);
  if (!items) return wrong_field_type(fmt::format("'{}'", text), type);
  if (type.element == ValueType::kNull) type.element = element_type(*items);
  auto item = items->begin();
  return collect_list_field(items->size(), type,
                            [&](ColumnType element) { return parse_field(item++->text, element, kArrayDelimiter); });
}

Result<Value> parse_list_field(std::string_view text, ColumnType type, char delimiter) {
  if (type.form == ColumnType::Form::kBracketed)
    return without_blanks(text).empty() ? Value() : parse_bracketed_field(text, type);
  if (text.starts_with('[') && type.element != ValueType::kString) return parse_bracketed_field(text, type);
  const size_t count = text.empty() ? 0 : static_cast<size_t>(std::ranges::count(text, delimiter)) + 1;
  return collect_list_field(count, type, [&](ColumnType element) {
    const std::string_view item = text.substr(0, text.find(delimiter));
    text.remove_prefix(std::min(item.size() + 1, text.size()));
    return parse_field(item, element, delimiter);
  });
}

// Whether a list of floats can stand for a list that mixes floats and integers.
bool fits_list_of_floats(const Value& value) {
  constexpr int64_t kExactInFloat = int64_t{1} << 53;
  return value.type() == ValueType::kList && std::ranges::all_of(value.items(), [](const Value& item) {
           if (item.type() != ValueType::kInteger) return item.is_number();
           return item.as_integer() >= -kExactInFloat && item.as_integer() <= kExactInFloat;
         });
}

bool holds_nested_values(ColumnType type) {
  return type.form == ColumnType::Form::kNested || type.form == ColumnType::Form::kTyped;
}

Result<Value> convert_nested_field(const Value& json, ColumnType type) {
  if (type.form == ColumnType::Form::kNested) return nested_field(json);
  const Result<Value> value = cypher::value_of_typed(json);
  return value.ok() ? nested_field(*value) : bad_input("{}", abbreviated(value.error().message, 200));
}

}  // namespace

Result<Value> nested_field(const Value& value) {
  if (value.is_null() || is_plain(value)) return value;
  if (fits_list_of_floats(value)) return convert_list_field(value.as_list(), {ValueType::kFloat});
  if (const Result<uint64_t> size = stored_size(value); !size.ok()) return bad_input("{}", size.error().message);
  return with_sorted_keys(value);
}

std::optional<ColumnType> parse_column_type(std::string_view name) {
  std::string lower = absl::AsciiStrToLower(for_absl(name));
  if (lower == "json") return ColumnType{.form = ColumnType::Form::kJson};
  if (lower == "nested") return ColumnType{.form = ColumnType::Form::kNested};
  if (lower == "typed") return ColumnType{.form = ColumnType::Form::kTyped};
  if (lower == "list") return ColumnType{.form = ColumnType::Form::kBracketed};
  if (lower == "byte[]") return kByteArrayType;
  for (const auto& [known, element] : kColumnTypeNames) {
    if (lower == known) return ColumnType{element};
    if (lower == std::string(known) + "[]" && element != ValueType::kBytes && element != ValueType::kVector)
      return ColumnType{element, ColumnType::Form::kList};
  }
  return std::nullopt;
}

bool set_vector_option(std::string_view key, std::string_view value, ColumnType* type) {
  if (type->element != ValueType::kVector) return false;
  if (key == "dimensions") {
    type->dimensions = parse_field_number<uint16_t>(value).value_or(0);
    return type->dimensions != 0;
  }
  const auto* name = std::ranges::find(kCoordinateNames, value);
  if (key != "coordinateType" || name == std::end(kCoordinateNames)) return false;
  type->coordinates = static_cast<graph::CoordinateType>(name - kCoordinateNames);
  return true;
}

std::string column_type_name(ColumnType type) {
  if (type.element == ValueType::kVector)
    return fmt::format("vector{{coordinateType:{}{}}}", kCoordinateNames[static_cast<size_t>(type.coordinates)],
                       type.dimensions == 0 ? "" : fmt::format(",dimensions:{}", type.dimensions));
  if (type.form == ColumnType::Form::kJson) return "json";
  if (type.form == ColumnType::Form::kNested) return "nested";
  if (type.form == ColumnType::Form::kTyped) return "typed";
  if (type.form == ColumnType::Form::kBracketed) return "list";
  if (type == kByteArrayType) return "byte[]";
  for (const auto& [name, element] : kColumnTypeNames)
    if (element == type.element) return std::string(name) + (type.form == ColumnType::Form::kList ? "[]" : "");
  return "";
}

ColumnType column_type_of(const Value& storable) {
  if (is_nested(storable)) return {.form = ColumnType::Form::kTyped};
  if (storable.type() == ValueType::kBytes) return kByteArrayType;
  if (storable.type() == ValueType::kVector)
    return {.element = ValueType::kVector,
            .coordinates = storable.as_vector().type,
            .dimensions = static_cast<uint16_t>(storable.as_vector().dimension())};
  if (storable.type() != ValueType::kList) return {storable.type()};
  return {storable.as_list().empty() ? ValueType::kString : storable.as_list().front().type(), ColumnType::Form::kList};
}

ColumnType type_of_stored(std::span<const Value> values) {
  std::set<ColumnType> types;
  for (const Value& value : values) {
    if (value.is_null() || (value.type() == ValueType::kList && value.list_size() == 0)) continue;
    if (!is_plain(value)) return {};
    ColumnType type = column_type_of(value);
    if (value.type() == ValueType::kList) type.form = ColumnType::Form::kBracketed;
    types.insert(type);
  }
  if (types.contains({ValueType::kFloat})) types.erase({ValueType::kInteger});
  return types.size() == 1 ? *types.begin() : ColumnType();
}

Result<Value> parse_field(std::string_view text, ColumnType type, char array_delimiter) {
  if (type.form == ColumnType::Form::kJson) {
    const Result<Value> value = graph::read_json(text, {});
    return value.ok() ? convert_field(*value, {}, array_delimiter) : wrong_field_type(text, type);
  }
  if (holds_nested_values(type)) {
    if (without_blanks(text).empty()) return Value();
    GRAFT_TRY_ASSIGN(const Value value, parse_json_text(text));
    return convert_nested_field(value, type);
  }
  if (has_elements(type)) return parse_list_field(text, type, array_delimiter);
  if (type.element == ValueType::kString || type.element == ValueType::kNull) {
    if (valid_utf8_bytes(text) != text.size())
      return bad_input("'{}' is not UTF-8: {}", excerpt(text), kEncodingAdvice);
    return Value::string(text);
  }
  text = without_blanks(text);
  if (text.empty()) return Value();
  Value value = parse_single_field(text, type.element);
  if (value.is_null()) return wrong_field_type(fmt::format("'{}'", text), type);
  return value;
}

Result<Value> convert_field(const Value& value, ColumnType type, char array_delimiter) {
  if (value.is_null()) return value;
  if (value.type() == ValueType::kString) return parse_field(value.as_string(), type, array_delimiter);
  if (holds_nested_values(type)) return convert_nested_field(value, type);
  const bool list = value.type() == ValueType::kList;
  if (type.element == ValueType::kNull) {
    if (is_plain(value)) return value;
    if (fits_list_of_floats(value)) return convert_list_field(value.as_list(), {ValueType::kFloat});
    return bad_input(
        "{} cannot be a property, which is a simple value or a list of one type without nulls; --skip-column leaves it "
        "out, --nested stores it as a nested value, and --rows NAME reads an outer object's list as the rows",
        excerpt(to_text(value)));
  }
  if (list && has_elements(type)) return convert_list_field(value.as_list(), type);
  if (column_type_of(value) == type || (value.type() == ValueType::kBytes && type.element == value.type()))
    return value;
  if (list || !is_plain(value)) return wrong_field_type(to_text(value), type);
  return parse_field(field_text(value), type, array_delimiter);
}

std::string field_text(const Value& storable) {
  std::string text;
  if (is_nested(storable)) {
    cypher::append_typed_json(storable, &text);
    return text;
  }
  switch (storable.type()) {
    case ValueType::kString: return std::string(storable.as_string());
    case ValueType::kFloat:  // state sums see the sign of a NaN
      return std::isnan(storable.as_float()) && std::signbit(storable.as_float()) ? "-NaN" : to_text(storable);
    case ValueType::kVector: return field_text(graph::vector_as_list(storable));
    case ValueType::kPoint: text = to_text(storable).substr(std::string_view("point(").size()); break;
    case ValueType::kBytes:
      for (char byte : storable.as_bytes()) text += std::to_string(static_cast<int8_t>(byte)) + kArrayDelimiter;
      break;
    case ValueType::kList:
      for (const Value& item : storable.as_list()) text += field_text(item) + kArrayDelimiter;
      break;
    default: return to_text(storable);
  }
  if (!text.empty()) text.pop_back();  // the parenthesis, or the last delimiter
  return text;
}

std::optional<int64_t> canonical_integer(std::string_view text) {
  if (text.size() > 1 && (text[0] == '+' || text[text[0] == '-' ? 1 : 0] == '0')) return std::nullopt;
  return parse_field_number<int64_t>(text);
}

std::optional<int64_t> integer_with_point(std::string_view text) {
  constexpr int64_t kExactInFloat = int64_t{1} << 53;
  const size_t point = text.find_last_not_of('0');
  if (point == std::string_view::npos || text[point] != '.') return std::nullopt;
  const auto integer = canonical_integer(text.substr(0, point));
  return integer && *integer > -kExactInFloat && *integer < kExactInFloat ? integer : std::nullopt;
}

std::string_view without_blanks(std::string_view text) {
  while (text.starts_with(' ') || text.starts_with('\t')) text.remove_prefix(1);
  while (text.ends_with(' ') || text.ends_with('\t')) text.remove_suffix(1);
  return text;
}

}  // namespace graft::tools
