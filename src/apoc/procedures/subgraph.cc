#include "apoc/procedures/subgraph.h"

#include "cypher/functions/entities.h"
#include "cypher/runtime/nested_statement.h"

namespace graft::cypher::apoc {

bool Subgraph::add(const Value& value) {
  context_.tick();
  bool found = false;
  switch (value.type()) {
    case ValueType::kNode:
    case ValueType::kRelationship:
      if (seen_.insert(value)) push(context_, value, value.type() == ValueType::kNode ? &nodes_ : &relationships_);
      return true;
    case ValueType::kPath: return add(path_elements(value.as_path()));
    case ValueType::kList:
      for (const Value& item : value.items()) found |= add(item);
      return found;
    case ValueType::kMap:
      for (const auto& entry : value.as_map()) found |= add(entry.second);
      return found;
    default: return false;
  }
}

void Subgraph::add_result(std::string_view statement, Map parameters) {
  const auto result = start_nested(context_, statement, std::move(parameters), QueryType::kRead);
  for (Row row; result->next(&row);) {
    for (const Value& value : row) add(value);
  }
}

void Subgraph::add_database() {
  add_result("MATCH (n) RETURN n");
  add_result("MATCH ()-[r]->() RETURN r ORDER BY r");
}

void Subgraph::add_end_nodes() {
  for (const Value& relationship : relationships_) {
    const graph::RelationshipRecord record = relationship_record(context_, graph::entity_id(relationship));
    for (const graph::NodeId node : {record.start, record.end}) add(Value::node(node));
  }
}

Value Subgraph::as_map(const Value& name, const Value& properties) const {
  return make_map({{"name", name},
                   {"nodes", Value::list(nodes_)},
                   {"relationships", Value::list(relationships_)},
                   {"properties", properties}});
}

Subgraph described_subgraph(const ProcedureCall& call) {
  const Value& given = call.arguments[0];
  Subgraph part(call.query);
  if (given.type() == ValueType::kString) part.add_result(given.as_string());
  else if (!option_of(given, "nodes").is_null()) part.add(given);
  else throw_error(ErrorCode::kArgument, "The graph must be a statement, or a map with `nodes` and `relationships`");
  part.add_end_nodes();
  return part;
}

}  // namespace graft::cypher::apoc
