// Conversions between types. toX returns null for text that is not an X and fails for other types; toXOrNull returns
// null for both.
#include <charconv>
#include <cmath>
#include <optional>
#include <string>

#include "cypher/functions/function_helpers.h"
#include "cypher/functions/string_kernels.h"
#include "cypher/functions/unicode.h"
#include "cypher/functions/value_string.h"

namespace graft::cypher {
namespace {

using graph::List;
using graph::Value;
using graph::ValueType;

std::string_view trimmed(std::string_view text) {
  while (!text.empty() && static_cast<unsigned char>(text.front()) <= ' ') text.remove_prefix(1);
  while (!text.empty() && static_cast<unsigned char>(text.back()) <= ' ') text.remove_suffix(1);
  return text;
}

std::optional<double> parse_float(std::string_view text) {
  text = trimmed(text);
  if (text.empty()) return std::nullopt;
  bool plus = text.front() == '+';
  if (plus) text.remove_prefix(1);
  if (text.empty() || (plus && text.front() == '-')) return std::nullopt;
  char last = text.back();
  std::string_view unsigned_text = text.front() == '-' ? text.substr(1) : text;
  if (unsigned_text == "NaN" || unsigned_text == "Infinity") {
    double v = unsigned_text == "NaN" ? std::nan("") : INFINITY;
    return text.front() == '-' ? -v : v;
  }
  if (unsigned_text.empty() ||
      (!isdigit(static_cast<unsigned char>(unsigned_text.front())) && unsigned_text.front() != '.') ||
      (!isdigit(static_cast<unsigned char>(last)) && last != '.')) {
    return std::nullopt;
  }
  double v = 0;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), v);
  if (end != text.data() + text.size()) return std::nullopt;
  if (error == std::errc::result_out_of_range) return std::strtod(std::string(text).c_str(), nullptr);
  return error == std::errc() ? std::optional<double>(v) : std::nullopt;
}

// Neo4j's toFloat() also reads Java's literals: a suffix as in 1.5f, and hexadecimal digits as in 0x1p3.
std::optional<double> parse_java_float(std::string_view text) {
  if (const std::optional<double> plain = parse_float(text)) return plain;
  std::string number(trimmed(text));
  if (!number.empty() && std::string_view("fFdD").find(number.back()) != std::string_view::npos) number.pop_back();
  const auto has_any = [&](const char* letters) { return number.find_first_of(letters) != std::string::npos; };
  if (number.empty() || has_any("nN") || has_any("xX") != has_any("pP")) return std::nullopt;  // n: inf and nan
  char* end = nullptr;
  const double value = std::strtod(number.c_str(), &end);
  return end == number.c_str() + number.size() ? std::optional(value) : std::nullopt;
}

Value integer_from_float(double v) {
  if (std::isnan(v)) return Value::integer(0);
  if (v >= 9.2233720368547758e18) return Value::integer(INT64_MAX);
  if (v <= -9.2233720368547758e18) return Value::integer(INT64_MIN);
  return Value::integer(static_cast<int64_t>(v));
}

// A converter returns nothing for types that it does not accept.
using Converter = std::optional<Value> (*)(const Value&);

std::optional<Value> convert_integer(const Value& v) {
  switch (v.type()) {
    case ValueType::kInteger: return v;
    case ValueType::kFloat: return integer_from_float(v.as_float());
    case ValueType::kBoolean: return Value::integer(v.as_boolean() ? 1 : 0);
    case ValueType::kString: {
      std::string_view text = v.as_string();
      if (text != trimmed(text)) return Value();  // unlike toFloat()
      std::string_view digits = !text.empty() && text.front() == '+' ? text.substr(1) : text;
      int64_t n = 0;
      auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), n);
      if (!digits.empty() && end == digits.data() + digits.size()) {
        return error == std::errc() ? std::optional<Value>(Value::integer(n)) : std::nullopt;  // out of range
      }
      std::optional<double> f = parse_float(text);
      if (!f || !std::isfinite(*f)) return Value();
      if (std::fabs(*f) >= 9.2233720368547758e18) return std::nullopt;
      return integer_from_float(*f);
    }
    default: return std::nullopt;
  }
}

std::optional<Value> convert_float(const Value& v) {
  switch (v.type()) {
    case ValueType::kInteger:
    case ValueType::kFloat: return Value::floating(v.as_number());
    case ValueType::kString: {
      std::optional<double> f = parse_java_float(v.as_string());
      return f ? Value::floating(*f) : Value();
    }
    default: return std::nullopt;
  }
}

std::optional<Value> convert_boolean(const Value& v) {
  switch (v.type()) {
    case ValueType::kBoolean: return v;
    case ValueType::kInteger: return Value::boolean(v.as_integer() != 0);
    case ValueType::kString: {
      std::string text = to_lower(trimmed(v.as_string()));
      return text == "true" ? Value::boolean(true) : text == "false" ? Value::boolean(false) : Value();
    }
    default: return std::nullopt;
  }
}

std::optional<Value> convert_string(const Value& v) {
  switch (v.type()) {
    case ValueType::kString: return v;
    case ValueType::kBytes:
    case ValueType::kList:
    case ValueType::kMap:
    case ValueType::kNode:
    case ValueType::kRelationship:
    case ValueType::kPath: return std::nullopt;
    default: return Value::string(graph::to_text(v));
  }
}

bool to_integer_kernel(KernelCall& call) {
  const auto from_text = [&](std::string_view text) -> std::optional<int64_t> {
    if (text.empty()) return std::nullopt;
    int64_t n = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), n);
    if (error == std::errc() && end == text.data() + text.size()) return n;
    const std::optional<Value> other = convert_integer(Value::string(text));
    if (!other) return call.decline<int64_t>();
    return other->is_null() ? std::nullopt : std::optional(other->as_integer());
  };
  return map_words<int64_t>(call, [](int64_t n) { return n; }) ||
         map_words<double>(call, [](double x) { return integer_from_float(x).as_integer(); }) ||
         map_words<std::string_view>(call, from_text);
}

bool to_float_kernel(KernelCall& call) {
  return map_numbers(call, [](double x) { return x; }) || map_words<std::string_view>(call, &parse_float);
}

template <Converter convert>
Value strict(QueryContext&, Arguments args) {
  if (args[0].is_null()) return Value();
  std::optional<Value> out = convert(args[0]);
  if (!out)
    throw_error(ErrorCode::kType,
                "Cannot convert " + std::string(graph::type_name(args[0].type())) + " " + graph::to_text(args[0]));
  return *out;
}

template <Converter convert>
Value or_null(QueryContext&, Arguments args) {
  return args[0].is_null() ? Value() : convert(args[0]).value_or(Value());
}

template <Converter convert>
Value each(QueryContext& context, Arguments args) {
  if (args[0].is_null()) return Value();
  List out;
  const Value list = graph::vector_as_list(args[0]);
  for (const Value& v : list_argument(list)) {
    context.tick();
    out.push_back(v.is_null() ? Value() : convert(v).value_or(Value()));
  }
  return Value::list(std::move(out));
}

Value any_to_string(QueryContext& context, Arguments args) { return Value::string(value_string(context, args[0])); }

Value each_to_string(QueryContext& context, Arguments args) {
  List out;
  for (const Value& v : list_argument(args[0]))
    out.push_back(v.is_null() ? v : Value::string(value_string(context, v)));
  return Value::list(std::move(out));
}

}  // namespace

void add_conversion_functions(FunctionTable& t) {
  t.scalar("toInteger(input :: BOOLEAN | FLOAT | INTEGER | STRING) :: INTEGER", "Scalar", strict<convert_integer>,
           "A number, boolean or text as an integer.")
      .kernel = to_integer_kernel;
  t.scalar("toFloat(input :: FLOAT | INTEGER | STRING) :: FLOAT", "Scalar", strict<convert_float>,
           "A number or text as a float.")
      .kernel = to_float_kernel;
  t.scalar("toBoolean(input :: BOOLEAN | INTEGER | STRING) :: BOOLEAN", "Scalar", strict<convert_boolean>,
           "Text or an integer as a boolean.");
  t.scalar(
       "toString(input :: BOOLEAN | FLOAT | INTEGER | STRING | POINT | DURATION | TEMPORAL | VECTOR | UUID) :: STRING",
       "String", strict<convert_string>, "A value as text.")
      .kernel = to_string_kernel;
  t.scalar("toIntegerOrNull(input :: ANY) :: INTEGER", "Scalar", or_null<convert_integer>,
           "As toInteger(), null where that is an error.")
      .kernel = to_integer_kernel;
  t.scalar("toFloatOrNull(input :: ANY) :: FLOAT", "Scalar", or_null<convert_float>,
           "As toFloat(), null where that is an error.")
      .kernel = to_float_kernel;
  t.scalar("toBooleanOrNull(input :: ANY) :: BOOLEAN", "Scalar", or_null<convert_boolean>,
           "As toBoolean(), null where that is an error.");
  t.scalar("toStringOrNull(input :: ANY) :: STRING", "String", or_null<convert_string>,
           "As toString(), null where that is an error.")
      .kernel = to_string_kernel;
  t.scalar("toIntegerList(input :: LIST<ANY> | VECTOR) :: LIST<INTEGER>", "List", each<convert_integer>,
           "toIntegerOrNull() of each element.");
  t.scalar("toFloatList(input :: LIST<ANY> | VECTOR) :: LIST<FLOAT>", "List", each<convert_float>,
           "toFloatOrNull() of each element.");
  t.scalar("toBooleanList(input :: LIST<ANY>) :: LIST<BOOLEAN>", "List", each<convert_boolean>,
           "toBooleanOrNull() of each element.");
  t.scalar("toStringList(input :: LIST<ANY>) :: LIST<STRING>", "List", each<convert_string>,
           "toStringOrNull() of each element.");
  t.in_cypher25("toString(input :: ANY) :: STRING", any_to_string, kReadsEntities).kernel = to_string_kernel;
  t.in_cypher25("toStringOrNull(input :: ANY) :: STRING", any_to_string, kReadsEntities).kernel = to_string_kernel;
  t.in_cypher25("toStringList(input :: LIST<ANY>) :: LIST<STRING>", each_to_string, kReadsEntities);
}

}  // namespace graft::cypher
