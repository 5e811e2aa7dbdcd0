// Procedures that list labels, relationship types and property keys.
#include "cypher/procedures/builtin.h"

namespace graft::cypher {

using graph::EntityKind;
using graph::Value;

std::vector<Row> names_in_use(const ProcedureCall& call, EntityKind entity) {
  const graph::GraphView& view = *call.caller.view;
  const graph::Catalog& catalog = view.catalog();
  const bool nodes = entity == EntityKind::kNode;
  std::vector<Row> rows;
  for (const std::string& name : nodes ? catalog.labels() : catalog.types()) {
    const uint32_t token = (nodes ? catalog.label(name) : catalog.type(name)).value_or(graph::kNoToken);
    nodes ? view.record_label_read(token) : view.record_type_read(token);
    const uint64_t count = nodes ? view.node_count(token) : view.relationship_count(token);
    if (count > 0 || catalog.schema(entity, token) != nullptr) rows.push_back({Value::string(name)});
  }
  return rows;
}

void add_token_procedures(ProcedureRegistry& registry) {
  registry.add_reading("db.labels", {}, {{"label", "STRING"}}, "The labels in use.",
                       [](const ProcedureCall& call) { return make_rows(names_in_use(call, EntityKind::kNode)); });
  registry.add_reading(
      "db.relationshipTypes", {}, {{"relationshipType", "STRING"}}, "The relationship types in use.",
      [](const ProcedureCall& call) { return make_rows(names_in_use(call, EntityKind::kRelationship)); });
  registry.add_reading("db.propertyKeys", {}, {{"propertyKey", "STRING"}}, "All property keys.",
                       [](const ProcedureCall& call) {
                         std::vector<Row> rows;
                         for (const std::string& name : call.caller.view->catalog().property_keys())
                           rows.push_back({Value::string(name)});
                         return make_rows(std::move(rows));
                       });
}

}  // namespace graft::cypher
