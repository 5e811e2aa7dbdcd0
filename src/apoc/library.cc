#include "apoc/library.h"

#include "apoc/functions/helpers.h"
#include "apoc/missing.h"
#include "apoc/procedures/definition.h"
#include "apoc/stored/definitions.h"
#include "cypher/runtime/query_context.h"

namespace graft::cypher {
namespace {

// Whether the value is an entity that a trigger has got, and that has been deleted since.
bool is_gone(const QueryContext& context, const graph::Value& value) {
  const bool is_node = value.type() == graph::ValueType::kNode;
  return (is_node || value.type() == graph::ValueType::kRelationship) &&
         context.last_state_of(is_node ? graph::EntityKind::kNode : graph::EntityKind::kRelationship, value.word()) !=
             nullptr;
}

// A refactoring deletes what it has moved, and creates what it has read. In a trigger, a move to a deleted entity would
// lose data, and a move from one would bring it back. So it gets only the entities that are left.
void spare_deleted_entities(ProcedureInfo* procedure) {
  const std::string& name = procedure->name;
  if (!name.starts_with("apoc.refactor.") || name.starts_with("apoc.refactor.clone") || !procedure->call) return;
  procedure->call = [call = std::move(procedure->call)](const ProcedureCall& given) {
    if (given.query.options().deleted_entities == nullptr) return call(given);
    const auto gone = [&](const graph::Value& value) { return is_gone(given.query, value); };
    ProcedureCall changed = given;
    for (graph::Value& argument : changed.arguments) {
      if (gone(argument)) return make_rows({});
      if (argument.type() != graph::ValueType::kList || std::ranges::none_of(argument.items(), gone)) continue;
      graph::List left = argument.as_list();
      std::erase_if(left, gone);
      if (left.empty()) return make_rows({});  // an empty list would mean all entities
      argument = graph::Value::list(std::move(left));
    }
    return call(changed);
  };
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
    spare_deleted_entities(&procedure);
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
