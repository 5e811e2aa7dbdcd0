#include "cypher/functions/stored_values.h"

#include <algorithm>

#include "cypher/functions/entities.h"
#include "graph/value/nested_value.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

Value stored_value(const Value& value) {
  if (value.type() != ValueType::kList || is_plain(value) || !std::ranges::all_of(value.items(), &Value::is_number))
    return value;
  graph::List floats;
  floats.reserve(value.list_size());
  for (const Value& number : value.items()) floats.push_back(Value::floating(number.as_number()));
  return Value::list(std::move(floats));
}

void check_mergeable_value(std::string_view key, const Value& value) {
  if (!is_nested(value) || compare_equal(value, value) == 1) return;
  throw_error(ErrorCode::kSemantic, "Cannot merge the pattern, because the value for '" + std::string(key) +
                                        "' has null or NaN inside, and so would never be found again. Merge by another "
                                        "key, and SET this property.");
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
    properties.emplace_back(LateToken(LateToken::kPropertyKey, key).make(context), stored_value(value));
  }
  return properties;
}

}  // namespace graft::cypher
