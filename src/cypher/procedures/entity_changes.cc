#include "cypher/procedures/entity_changes.h"

#include <algorithm>

#include "cypher/functions/entities.h"
#include "cypher/functions/stored_values.h"
#include "cypher/procedures/builtin.h"
#include "graph/read/restricted_reads.h"
#include "graph/value/element_id.h"

namespace graft::cypher {

using graph::Value;
using graph::ValueType;

namespace {

[[noreturn]] void refuse_hidden(const std::string& what) {
  throw_error(ErrorCode::kForbidden, "The procedure would delete or change " + what +
                                         " that are hidden from its user; run it as a user who may read them.");
}

uint64_t entity_id_in(const ProcedureCall& call, const Value& value, ValueType type) {
  const bool node = type == ValueType::kNode;
  const std::string what = node ? "node" : "relationship";
  std::optional<uint64_t> id;
  if (value.type() == type) id = graph::entity_id(value);
  else if (value.type() == ValueType::kInteger) id = static_cast<uint64_t>(value.as_integer());
  else if (value.type() == ValueType::kString)
    id = graph::parse_element_id(call.query.view().database(), value.as_string(), !node);
  else throw_type(node ? "Node or List<Node>" : "Relationship or List<Relationship>", value);
  if (!id) throw_error(ErrorCode::kArgument, graph::to_text(value) + " is not the element id of a " + what);
  // A trigger's writes to an entity that has been deleted since are left out.
  if (call.query.last_state_of(node ? graph::EntityKind::kNode : graph::EntityKind::kRelationship, *id) != nullptr)
    return *id;
  node ? require_node(call.query, *id) : require_relationship(call.query, *id);
  if (!(node ? call.caller.view->node_exists(*id) : call.caller.view->relationship_exists(*id)))
    throw_error(ErrorCode::kEntityNotFound, "There is no " + what + " with the id " + std::to_string(*id));
  return *id;
}

std::vector<uint64_t> entities_in(const ProcedureCall& call, const Value& argument, ValueType type) {
  std::vector<uint64_t> ids;
  for (const Value& item : argument.type() == ValueType::kList ? argument.items() : std::span(&argument, 1)) {
    call.query.tick();
    if (!item.is_null()) ids.push_back(entity_id_in(call, item, type));
  }
  return ids;
}

}  // namespace

void require_wholly_visible(const graph::GraphView& view, graph::EntityKind kind, uint64_t id) {
  const graph::RestrictedReads* reads = view.restriction();
  if (reads == nullptr) return;
  const graph::GraphView& all = view.everything();
  const bool node = kind == graph::EntityKind::kNode;
  if (!(node ? reads->sees_node(id) : reads->sees_relationship(id))) refuse_hidden(node ? "nodes" : "relationships");
  for (const auto& property : node ? all.node_properties(id) : all.relationship_properties(id)) {
    if (!reads->sees_property(kind, id, property.first)) refuse_hidden("properties");
  }
  if (!node) return;
  graph::NeighbourCursor cursor;
  all.expand(id, graph::Direction::kBoth, {}, &cursor);
  for (graph::NeighbourRun run; cursor.next(&run);) {
    WorkMeter::steps(run.count);
    for (uint32_t i = 0; i < run.count; ++i)
      require_wholly_visible(view, graph::EntityKind::kRelationship, run.relationship(i));
  }
}

void require_visible_property(const graph::GraphView& view, graph::EntityKind kind, uint64_t id,
                              graph::PropertyKeyId key) {
  const graph::RestrictedReads* reads = view.restriction();
  if (reads == nullptr || reads->sees_property(kind, id, key)) return;
  const graph::GraphView& all = view.everything();
  const Value value =
      kind == graph::EntityKind::kNode ? all.node_property(id, key) : all.relationship_property(id, key);
  if (!value.is_null()) refuse_hidden("properties");
}

void require_unrestricted(const graph::GraphView& view) {
  if (view.restriction() != nullptr) refuse_hidden("parts of the graph");
}

std::vector<graph::LabelId> make_labels(const ProcedureCall& call, const Value& names) {
  std::vector<graph::LabelId> labels;
  for (const Value& name : names.as_list()) {
    if (name.type() != ValueType::kString || name.as_string().empty())
      throw_error(ErrorCode::kArgument, "A label must be a string that is not empty, but was " + graph::to_text(name));
    call.query.check();
    const graph::LabelId label = writer_of(call).label(name.as_string());
    if (std::find(labels.begin(), labels.end(), label) == labels.end()) labels.push_back(label);
  }
  return labels;
}

std::vector<graph::NodeId> nodes_in(const ProcedureCall& call, const Value& argument) {
  return entities_in(call, argument, ValueType::kNode);
}

std::vector<graph::RelationshipId> relationships_in(const ProcedureCall& call, const Value& argument) {
  return entities_in(call, argument, ValueType::kRelationship);
}

std::vector<graph::RelationshipId> relationships_at(const graph::GraphView& view, graph::NodeId node) {
  std::vector<graph::RelationshipId> ids;
  graph::NeighbourCursor cursor;
  view.expand(node, graph::Direction::kBoth, {}, &cursor);
  for (graph::NeighbourRun run; cursor.next(&run);) {
    WorkMeter::steps(run.count);
    for (uint32_t i = 0; i < run.count; ++i) ids.push_back(run.relationship(i));
  }
  std::sort(ids.begin(), ids.end());
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());  // a self-loop appears twice
  return ids;
}

void set_labels(const ProcedureCall& call, graph::NodeId node, const std::vector<graph::LabelId>& labels) {
  call.query.check();
  unwrap(writer_of(call).change_labels(node, labels, true));
}

void set_properties(const ProcedureCall& call, const Value& entity, const graph::Map& map) {
  graph::GraphMutations& transaction = writer_of(call);
  for (const auto& [name, value] : map) {
    call.query.check();
    const graph::PropertyKeyId key = transaction.property_key(name);
    const Value stored = stored_value(value);
    unwrap(entity.type() == ValueType::kNode
               ? transaction.set_node_property(entity.as_node(), key, stored)
               : transaction.set_relationship_property(entity.as_relationship(), key, stored));
  }
}

void delete_relationship(const ProcedureCall& call, graph::RelationshipId id) {
  require_wholly_visible(*call.caller.view, graph::EntityKind::kRelationship, id);
  const graph::TypeId type = call.caller.view->relationship(id).type;
  unwrap(writer_of(call).delete_relationship(id));
  call.query.tick();
  call.query.mark_deleted_relationship(id, type);
}

}  // namespace graft::cypher
