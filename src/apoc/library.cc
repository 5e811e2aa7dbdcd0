#include "apoc/library.h"

#include "apoc/functions/helpers.h"
#include "apoc/missing.h"
#include "apoc/procedures/definition.h"
#include "apoc/stored/definitions.h"

namespace graft::cypher {

void add_apoc_library(ProcedureRegistry& registry) {
  ProcedureRegistry own;
  for (const auto add :
       {add_apoc_meta_procedures,           add_apoc_schema_procedures,   add_apoc_merge_procedures,
        add_apoc_create_procedures,         add_apoc_cypher_procedures,   add_apoc_periodic_procedures,
        add_apoc_path_procedures,           add_apoc_assert_procedure,    add_apoc_property_procedures,
        add_apoc_load_procedures,           add_apoc_refactor_procedures, add_apoc_value_procedures,
        add_apoc_tree_procedures,           add_apoc_ttl_procedures,      apoc::add_rewiring_procedures,
        apoc::add_bulk_procedures,          apoc::add_route_procedures,   apoc::add_lookup_procedures,
        apoc::add_virtual_graph_procedures, apoc::add_grouping_procedure, apoc::add_document_procedures,
        apoc::add_export_procedures,        apoc::add_import_procedures,  apoc::add_xml_procedures,
        apoc::add_arrow_procedures,         apoc::add_log_procedure,      apoc::add_warmup_procedure})
    add(own);
  for (const auto add : {apoc::add_trigger_procedures, apoc::add_job_procedures, apoc::add_custom_procedures}) add(own);
  apoc::add_definition_import(registry);
  for (const ProcedureInfo* each : own.all()) {
    ProcedureInfo procedure = *each;
    procedure.null_is_empty = true;
    registry.add(std::move(procedure));
  }
  registry.add_library({.functions = &apoc::function_table(),
                        .explain_unknown = missing_apoc_text,
                        .nested_write_advice = "use apoc.cypher.doIt, apoc.do.when or apoc.do.case, or write in the "
                                               "second statement of apoc.periodic.iterate",
                        .nested_schema_advice = "use apoc.cypher.runSchema",
                        .stored_namespace = apoc::kCustomNamespace});
}

}  // namespace graft::cypher
