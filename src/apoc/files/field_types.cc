#include "apoc/files/field_types.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <map>

#include "apoc/functions/json_value.h"
#include "base/utf8.h"
#include "cypher/expression/data_error.h"
#include "cypher/functions/unicode.h"

namespace graft::cypher::apoc {

Value converted(QueryContext& context, const Value& value, const std::string& type, const std::string& system) {
  static const std::map<std::string, std::string_view> kFunctions = {{"int", "toInteger"},
                                                                     {"integer", "toInteger"},
                                                                     {"long", "toInteger"},
                                                                     {"short", "toInteger"},
                                                                     {"byte", "toInteger"},
                                                                     {"float", "toFloat"},
                                                                     {"double", "toFloat"},
                                                                     {"boolean", "toBoolean"},
                                                                     {"date", "date"},
                                                                     {"localdate", "date"},
                                                                     {"time", "time"},
                                                                     {"offsettime", "time"},
                                                                     {"localtime", "localtime"},
                                                                     {"datetime", "datetime"},
                                                                     {"zoneddatetime", "datetime"},
                                                                     {"localdatetime", "localdatetime"},
                                                                     {"duration", "duration"},
                                                                     {"point", "point"}};
  const auto function = kFunctions.find(to_lower(type));
  if (function == kFunctions.end() || value.is_null()) return value;
  if (value.type() == ValueType::kList) {
    List items;
    for (const Value& item : value.items()) push(context, converted(context, item, type, system), &items);
    return any_null(items) ? Value() : Value::list(items);
  }
  if (function->second == "point") {
    const Value given = map_of(context, parsed_if_text(context, value));
    Map fields = given.as_map();
    if (!fields.empty() && !system.empty() && given.find("crs") == nullptr)
      fields.emplace_back("crs", Value::string(system));
    std::erase_if(fields, [](const auto& field) { return field.second.is_null(); });
    return fields.empty() ? Value() : call_function(context, "point", {Value::map(fields)});
  }
  const Value text = Value::string(trim(java_text(context, value), TrimSide::kBoth));
  if (text.as_string().empty()) return {};
  if (function->second == "toBoolean") return Value::boolean(ApocConfig(Value::map({{"", text}})).flag("", false));
  static const RE2 zoned(R"(:.*[-+Z\[])");
  if (const std::string name(function->second); !system.empty() && (name == "time" || name == "datetime") &&
                                                !RE2::PartialMatch(std::string(text.as_string()), zoned))
    return call_function(
        context, name,
        {Value::map({{name, converted(context, text, "local" + name)}, {"timezone", Value::string(system)}})});
  Value result = call_function(context, function->second, {text});
  if (result.is_null())
    throw_error(ErrorCode::kArgument,
                fmt::format("'{}' is not of the type {}", abbreviated(text.as_string(), 100), type));
  return result;
}

Value converted_csv_field(QueryContext& context, const Value& value, const std::string& type,
                          const std::string& system) {
  if (type == "null") return {};
  const bool is_float = type == "float" || type == "double";
  if (!is_float && type != "integer" && type != "long") return converted(context, value, type, system);
  const std::string_view text = value.type() == ValueType::kString ? value.as_string() : std::string_view();
  const bool has_java_suffix =
      is_float && !text.empty() && std::string_view("fFdD").find(text.back()) != std::string_view::npos;
  try {
    return converted(context, has_java_suffix ? Value::string(text.substr(0, text.size() - 1)) : value, type);
  } catch (const QueryError& error) {
    if (!is_data_error(error.code)) throw;
    return {};
  }
}

std::string csv_type(std::string_view name) {
  std::string given = to_lower(name);
  std::erase(given, '_');
  for (const std::string_view type : {"string", "integer", "long", "float", "double", "boolean", "point", "date",
                                      "datetime", "localtime", "localdate", "localdatetime", "time", "duration"}) {
    if (type.starts_with(given)) return std::string(type);
  }
  return given;
}

}  // namespace graft::cypher::apoc
