#pragma once

// Shared parts of APOC's procedures: the functions that register them, access to their options, and common results.

#include <string>
#include <string_view>

#include "cypher/procedures/builtin.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {

void add_apoc_meta_procedures(ProcedureRegistry& registry);      // apoc.meta.data, schema, graph ...
void add_apoc_schema_procedures(ProcedureRegistry& registry);    // apoc.schema.nodes, properties.distinct
void add_apoc_merge_procedures(ProcedureRegistry& registry);     // apoc.merge.node, relationship
void add_apoc_create_procedures(ProcedureRegistry& registry);    // apoc.create.*, apoc.atomic.*
void add_apoc_cypher_procedures(ProcedureRegistry& registry);    // apoc.cypher.*, apoc.when, apoc.case, apoc.util.*
void add_apoc_periodic_procedures(ProcedureRegistry& registry);  // apoc.periodic.iterate, commit
void add_apoc_path_procedures(ProcedureRegistry& registry);      // apoc.path.*
void add_apoc_assert_procedure(ProcedureRegistry& registry);     // apoc.schema.assert
void add_apoc_property_procedures(ProcedureRegistry& registry);  // apoc.meta.nodeTypeProperties, relTypeProperties
void add_apoc_load_procedures(ProcedureRegistry& registry);      // apoc.load.json, jsonArray
void add_apoc_refactor_procedures(ProcedureRegistry& registry);  // apoc.refactor.mergeNodes
void add_apoc_value_procedures(ProcedureRegistry& registry);     // apoc.coll.partition ..., apoc.help
void add_apoc_ttl_procedures(ProcedureRegistry& registry);       // apoc.ttl.*
void add_apoc_tree_procedures(ProcedureRegistry& registry);      // apoc.convert.toTree

// A procedure's map of options. Null stands for the default, and help.ini lists the keys. Throws kArgument.
class ApocConfig {
 public:
  explicit ApocConfig(graph::Value map) : map_(std::move(map)) {}

  graph::Value value(std::string_view key) const;
  int64_t integer(std::string_view key, int64_t otherwise) const;  // also converts a float or a string
  bool flag(std::string_view key, bool otherwise) const;           // also converts a number or a string
  std::string text(std::string_view key, std::string_view otherwise = {}) const;
  graph::Map map(std::string_view key) const;

 private:
  graph::Value map_;
};

// Merges maps of properties by the option `properties` of apoc.refactor.mergeNodes.
graph::Value merged_properties(QueryContext& context, const graph::Value& config, bool of_nodes,
                               const graph::List& maps);

// Returns the counters of data changes under APOC's names, such as nodesCreated and propertiesSet.
graph::Map update_statistics(const graph::WriteCounters& counters);

// Like update_statistics(), but includes the counters of schema changes.
graph::Map all_statistics(const graph::WriteCounters& counters);

// Throws kProcedureCallFailed, in Neo4j's words.
[[noreturn]] void fail_procedure(std::string_view name, const std::string& cause);

}  // namespace graft::cypher
