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

// These refactorings delete what they have moved. In a trigger, a move to a deleted entity would be left out. So a
// merge takes only the entities that are left, and a relationship keeps its end.
void spare_deleted_entities(ProcedureInfo* procedure) {
  constexpr std::string_view kMoving[] = {"apoc.refactor.mergeNodes", "apoc.refactor.mergeRelationships",
                                          "apoc.refactor.from", "apoc.refactor.to"};
  if (std::ranges::count(kMoving, procedure->name) == 0) return;
  GRAFT_CHECK(procedure->call != nullptr);
  procedure->call = [call = std::move(procedure->call)](const ProcedureCall& given) {
    if (given.query.options().deleted_entities == nullptr) return call(given);
    const auto gone = [&](const graph::Value& value) { return is_gone(given.query, value); };
    if (std::ranges::any_of(given.arguments, gone)) return make_rows({});
    if (given.arguments[0].type() != graph::ValueType::kList) return call(given);
    graph::List left = given.arguments[0].as_list();
    std::erase_if(left, gone);
    ProcedureCall changed = given;
    changed.arguments[0] = graph::Value::list(std::move(left));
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
