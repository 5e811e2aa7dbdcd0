// Procedures that list or create the names of labels, relationship types and property keys.
#include "cypher/functions/entities.h"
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
    const uint64_t count = nodes ? view.node_count(token) : view.relationship_count(token);
    if (count > 0 || catalog.schema(entity, token) != nullptr) rows.push_back({Value::string(name)});
  }
  return rows;
}

void add_token_procedures(ProcedureRegistry& registry) {
  const auto add_creating = [&](const char* name, const char* input, LateToken::Kind kind, const char* description) {
    registry.add({.name = name,
                  .inputs = {{input, "STRING", {}}},
                  .mode = ProcedureMode::kWrite,
                  .description = description,
                  .call = [kind](const ProcedureCall& call) {
                    if (call.arguments[0].is_null()) throw_type("String", call.arguments[0]);
                    LateToken(kind, std::string(call.arguments[0].as_string())).make(call.query);
                    return make_rows({});
                  }});
  };
  add_creating("db.createRelationshipType", "newRelationshipType", LateToken::kType,
               "Creates a relationship type, for users who may not create names.");
  add_creating("db.createProperty", "newProperty", LateToken::kPropertyKey,
               "Creates a property key, for users who may not create names.");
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
