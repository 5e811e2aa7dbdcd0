#include "cypher/functions/stored_values.h"

#include <algorithm>

#include "cypher/functions/entities.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

// A list of both integers and floats becomes a list of floats, as in Neo4j.
bool is_mixed_numbers(const graph::List& items) {
  return std::all_of(items.begin(), items.end(), [](const Value& v) { return v.is_number(); });
}

Value as_floats(const graph::List& items) {
  graph::List floats;
  for (const Value& v : items) floats.push_back(Value::floating(v.as_number()));
  return Value::list(std::move(floats));
}

}  // namespace

Value stored_value(const Value& value, std::string_view key) {
  if (is_storable(value)) return value;
  if (value.type() == ValueType::kList) {
    const graph::List& items = value.as_list();
    if (is_mixed_numbers(items)) return as_floats(items);
    bool has_null = std::any_of(items.begin(), items.end(), [](const Value& v) { return v.is_null(); });
    throw_error(ErrorCode::kType, "Property `" + std::string(key) + "`: " +
                                      (has_null ? "lists that hold null cannot be stored in properties"
                                                : "a list in a property must hold values of one simple type"));
  }
  // Clients look for Neo4j's words.
  const char* entries = value.type() != ValueType::kMap ? "" : value.as_map().empty() ? "{}" : "{...}";
  throw_error(ErrorCode::kType, "Property values can only be of primitive types or arrays thereof. Encountered: " +
                                    std::string(graph::type_name(value.type())) + entries + ". The property is `" +
                                    std::string(key) + "`.");
}

graph::PropertyList to_properties(QueryContext& context, const Value& map) {
  graph::PropertyList properties;
  if (map.type() != ValueType::kMap) {
    if (map.type() != ValueType::kNode && map.type() != ValueType::kRelationship) throw_type("Map", map);
    return to_properties(context, properties_of(context, map));
  }
  for (const auto& [key, value] : map.as_map()) {
    context.tick();
    if (value.is_null()) continue;
    properties.emplace_back(LateToken(LateToken::kPropertyKey, key).make(context), stored_value(value, key));
  }
  return properties;
}

}  // namespace graft::cypher
