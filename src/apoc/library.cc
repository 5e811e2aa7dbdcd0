#include "apoc/library.h"

#include "apoc/functions/helpers.h"
#include "apoc/missing.h"
#include "apoc/procedures/definition.h"
#include "apoc/stored/definitions.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {
namespace {

// Whether the value is, or lists, an entity that a trigger has got and that has been deleted since.
bool holds_deleted(const QueryContext& context, const graph::Value& value) {
  if (context.options().deleted_entities == nullptr) return false;
  if (value.type() == graph::ValueType::kNode)
    return context.last_state_of(graph::EntityKind::kNode, value.word()) != nullptr;
  if (value.type() == graph::ValueType::kRelationship)
    return context.last_state_of(graph::EntityKind::kRelationship, value.word()) != nullptr;
  return value.type() == graph::ValueType::kList &&
         std::ranges::any_of(value.items(), [&](const graph::Value& item) { return holds_deleted(context, item); });
}

}  // namespace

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
    if (procedure.name.starts_with("apoc.refactor.") && procedure.call) {
      // A refactoring deletes what it has moved. In a trigger, a move to a deleted entity would be left out.
      procedure.call = [call = std::move(procedure.call)](const ProcedureCall& given) {
        const auto is_gone = [&](const graph::Value& argument) { return holds_deleted(given.query, argument); };
        return std::ranges::any_of(given.arguments, is_gone) ? make_rows({}) : call(given);
      };
    }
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
