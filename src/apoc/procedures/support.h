#pragma once

// What APOC's procedures share: their maps of options, and values that several of them return.

#include <string>
#include <string_view>

#include "cypher/procedures/builtin.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

// A procedure's map of options. Null stands for the default, and unknown keys are ignored. Throws kArgument.
class ApocConfig {
 public:
  explicit ApocConfig(graph::Value map) : map_(std::move(map)) {}

  graph::Value value(std::string_view key) const;
  int64_t integer(std::string_view key, int64_t otherwise) const;  // also from a float or a text
  bool flag(std::string_view key, bool otherwise) const;           // also from a number or a text
  std::string text(std::string_view key, std::string_view otherwise = {}) const;
  graph::Map map(std::string_view key) const;

 private:
  graph::Value map_;
};

inline graph::Value count_value(uint64_t count) { return graph::Value::integer(static_cast<int64_t>(count)); }

// nodesCreated, propertiesSet ...: the changes of data, without those of the schema.
graph::Map update_statistics(const graph::WriteCounters& counters);

// Throws kProcedureCallFailed, in Neo4j's words.
[[noreturn]] void fail_procedure(std::string_view name, const std::string& cause);

}  // namespace graft::cypher
