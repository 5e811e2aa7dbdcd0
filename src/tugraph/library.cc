#include "tugraph/library.h"

#include "tugraph/functions.h"
#include "tugraph/tugraph_procedures.h"

namespace graft::cypher {

void add_tugraph_library(ProcedureRegistry& registry, const std::shared_ptr<VectorIndexes>& indexes) {
  for (const auto add : {add_algorithm_procedures, add_allowed_host_procedures, add_alteration_procedures,
                         add_catalog_procedures, add_graph_procedures, add_plugin_procedures, add_schema_procedures,
                         add_security_procedures, add_task_procedures, add_tugraph_procedures, add_upsert_procedures})
    add(registry);
  add_vertex_vector_procedures(registry, indexes);
  for (const char* name : {"db.createVertexLabel", "db.createEdgeLabel", "db.createLabel", "db.alterLabelAddFields",
                           "db.alterLabelModFields"})
    registry.amend(name, [](ProcedureInfo& procedure) { procedure.takes_type_names = true; });
  Library library{.functions = &tugraph_functions(), .overloads = {&wider_functions()}};
  if (registry.dialect() == Dialect::kTuGraph) {
    adapt_to_tugraph_dialect(registry);
    library.overloads.push_back(&dialect_functions());
    library.convert_parameter = without_zones;
  }
  registry.add_library(std::move(library));
}

}  // namespace graft::cypher
