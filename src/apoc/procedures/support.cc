#include "apoc/procedures/support.h"

#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <cmath>

#include "apoc/functions/helpers.h"
#include "cypher/functions/unicode.h"
#include "cypher/runtime/nested_statement.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

[[noreturn]] void refuse_apoc_option(std::string_view key, const char* expected, const Value& given) {
  throw_error(ErrorCode::kArgument, "The option '" + std::string(key) + "' must be " + expected + ", but its type is " +
                                        std::string(graph::type_name(given.type())));
}

}  // namespace

Value ApocConfig::value(std::string_view key) const { return apoc::option_of(map_, key); }

int64_t ApocConfig::integer(std::string_view key, int64_t otherwise) const {
  const Value v = value(key);
  if (v.is_null()) return otherwise;
  if (v.type() == ValueType::kInteger) return v.as_integer();
  if (v.type() == ValueType::kFloat && std::abs(v.as_float()) < 1e18) return static_cast<int64_t>(v.as_float());
  int64_t number = 0;
  if (v.type() == ValueType::kString && absl::SimpleAtoi(std::string(v.as_string()), &number)) return number;
  refuse_apoc_option(key, "an integer", v);
}

bool ApocConfig::flag(std::string_view key, bool otherwise) const {
  const Value v = value(key);
  if (v.is_null()) return otherwise;
  if (v.type() == ValueType::kBoolean) return v.as_boolean();
  if (v.is_number()) return v.as_number() != 0;
  if (v.type() != ValueType::kString) refuse_apoc_option(key, "a boolean", v);
  const std::string word = to_lower(v.as_string());
  return !word.empty() && word != "false" && word != "no" && word != "0";
}

std::string ApocConfig::text(std::string_view key, std::string_view otherwise) const {
  const Value v = value(key);
  if (!v.is_null() && v.type() != ValueType::kString) refuse_apoc_option(key, "a string", v);
  return std::string(v.is_null() ? otherwise : v.as_string());
}

graph::Map ApocConfig::map(std::string_view key) const {
  const Value v = value(key);
  if (!v.is_null() && v.type() != ValueType::kMap) refuse_apoc_option(key, "a map", v);
  return v.is_null() ? graph::Map{} : v.as_map();
}

graph::Map update_statistics(const graph::WriteCounters& c) {
  return {{"nodesCreated", count_value(c.nodes_created)},
          {"nodesDeleted", count_value(c.nodes_deleted)},
          {"relationshipsCreated", count_value(c.relationships_created)},
          {"relationshipsDeleted", count_value(c.relationships_deleted)},
          {"propertiesSet", count_value(c.properties_set)},
          {"labelsAdded", count_value(c.labels_added)},
          {"labelsRemoved", count_value(c.labels_removed)}};
}

graph::Map all_statistics(const graph::WriteCounters& c) {
  graph::Map map = update_statistics(c);
  map.insert(map.end(), {{"indexesAdded", count_value(c.indexes_added)},
                         {"indexesRemoved", count_value(c.indexes_removed)},
                         {"constraintsAdded", count_value(c.constraints_added)},
                         {"constraintsRemoved", count_value(c.constraints_removed)}});
  return map;
}

void fail_procedure(std::string_view name, const std::string& cause) {
  throw as_call_failure({ErrorCode::kArgument, cause, std::nullopt}, "procedure", name);
}

}  // namespace graft::cypher
