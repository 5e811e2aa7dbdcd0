// apoc.refactor.cloneNodes and apoc.refactor.setType.
#include <set>

#include "apoc/procedures/support.h"
#include "cypher/functions/entities.h"
#include "cypher/functions/function_helpers.h"
#include "cypher/procedures/entity_changes.h"

namespace graft::cypher {
namespace {

using graph::NodeId;
using graph::Value;

NodeId clone_node(const ProcedureCall& call, NodeId original, const std::set<graph::PropertyKeyId>& skipped) {
  graph::GraphMutations& transaction = writer_of(call);
  const graph::GraphView& view = transaction.view();
  graph::PropertyList properties = view.node_properties(original);
  std::erase_if(properties, [&](const auto& property) { return skipped.contains(property.first); });
  const NodeId clone = unwrap(transaction.create_node(view.labels(original), properties));
  if (!call.arguments[1].as_boolean()) return clone;
  for (const graph::RelationshipId id : relationships_at(view, original)) {
    call.query.tick();
    const graph::RelationshipRecord r = view.relationship(id);
    unwrap(transaction.create_relationship(r.type, r.start == original ? clone : r.start,
                                           r.end == original ? clone : r.end, view.relationship_properties(id)));
  }
  return clone;
}

// A node whose clone would violate a constraint gets the message in its row, and no clone.
std::unique_ptr<ProcedureRows> clone_nodes(const ProcedureCall& call) {
  graph::GraphMutations& transaction = writer_of(call);
  std::set<graph::PropertyKeyId> skipped;
  for (const Value& name : call.arguments[2].items()) {
    call.query.tick();
    if (const auto key = transaction.view().catalog().property_key(string_argument(name))) skipped.insert(*key);
  }
  std::vector<Row> rows;
  for (const NodeId id : nodes_in(call, call.arguments[0])) {
    call.query.tick();
    const graph::GraphMutations::Savepoint savepoint = transaction.savepoint();
    Row& row = rows.emplace_back(Row{count_value(id), Value(), Value()});
    try {
      row[1] = Value::node(clone_node(call, id, skipped));
    } catch (const QueryError& error) {
      if (error.code != ErrorCode::kConstraintViolation) throw;
      transaction.rollback_to(savepoint);
      call.query.set_ground(call.query.ground());  // drops what was derived from the graph
      row[2] = Value::string(error.message);
    }
  }
  return make_rows(std::move(rows));
}

// A relationship's type is immutable, so a new one replaces it.
std::unique_ptr<ProcedureRows> set_relationship_type(const ProcedureCall& call) {
  if (call.arguments[0].is_null()) return make_rows({});
  const graph::RelationshipId id = relationships_in(call, call.arguments[0])[0];
  const std::string_view type = call.arguments[1].as_string();
  if (type.empty()) throw_error(ErrorCode::kArgument, "A relationship type cannot be an empty string");
  graph::GraphMutations& transaction = writer_of(call);
  const graph::RelationshipRecord r = transaction.view().relationship(id);
  const graph::PropertyList properties = transaction.view().relationship_properties(id);
  delete_relationship(call, id);
  const auto made = unwrap(transaction.create_relationship(transaction.type(type), r.start, r.end, properties));
  return make_rows({{count_value(id), Value::relationship(made), Value()}});
}

}  // namespace

void add_apoc_copy_procedures(ProcedureRegistry& r) {
  r.add({.name = "apoc.refactor.cloneNodes",
         .inputs = {{"nodes", "LIST<NODE>", {}},
                    {"withRelationships", "BOOLEAN", Value::boolean(false)},
                    {"skipProperties", "LIST<STRING>", Value::list({})}},
         .outputs = {{"input", "INTEGER"}, {"output", "NODE"}, {"error", "STRING"}},
         .mode = ProcedureMode::kWrite,
         .description = "Copies nodes with their labels and properties, and their relationships if asked to.",
         .call = clone_nodes});
  r.add({.name = "apoc.refactor.setType",
         .inputs = {{"rel", "RELATIONSHIP?", {}}, {"newType", "STRING", {}}},
         .outputs = {{"input", "INTEGER"}, {"output", "RELATIONSHIP"}, {"error", "STRING"}},
         .mode = ProcedureMode::kWrite,
         .description = "Replaces a relationship by one of another type.",
         .call = set_relationship_type});
}

}  // namespace graft::cypher
