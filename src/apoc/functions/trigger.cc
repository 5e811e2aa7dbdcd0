// Functions that select from the parameters of a trigger.

#include <set>

#include "apoc/functions/helpers.h"
#include "cypher/functions/entities.h"

namespace graft::cypher::apoc {
namespace {

// The first argument is a list of nodes, lists of nodes by label, or lists of property changes by key.
Value changed_nodes_by_label(QueryContext& context, Arguments args) {
  const std::string_view label = args[1].as_string();
  List found;
  std::set<graph::NodeId> seen;
  const auto add = [&](const Value& node) {
    if (node.type() == ValueType::kNode && seen.insert(graph::entity_id(node)).second) push(context, node, &found);
  };
  const auto add_if_labelled = [&](const Value& node) {
    context.tick();
    if (node.type() == ValueType::kNode && lists_text(label_names(context, graph::entity_id(node)), label)) add(node);
  };
  if (args[0].type() != ValueType::kMap) {
    for (const Value& node : one_or_many(args[0])) add_if_labelled(node);
    return Value::list(std::move(found));
  }
  for (const auto& [name, entries] : args[0].as_map()) {
    for (const Value& entry : one_or_many(entries)) {
      context.tick();
      if (entry.type() == ValueType::kMap) add_if_labelled(option_of(entry, "node"));
      else if (name == label) add(entry);
    }
  }
  return Value::list(std::move(found));
}

Value changed_properties_by_key(QueryContext&, Arguments args) {
  const Value changes = option_of(args[0], args[1].as_string());
  return changes.type() == ValueType::kList ? changes : Value::list({});
}

Value deleted_entity_itself(QueryContext&, Arguments args) { return args[0]; }

}  // namespace

void add_trigger_functions(FunctionTable& table) {
  add_functions(
      table, "Trigger",
      {{"trigger.nodesByLabel(labelEntries :: ANY, label :: STRING) :: LIST<NODE>", changed_nodes_by_label,
        "The nodes with this label in a parameter of a trigger.", kReadsEntity},
       {"trigger.propertiesByKey(propertyEntries :: MAP, key :: STRING) :: LIST<MAP>", changed_properties_by_key,
        "The changes of one property in a parameter of a trigger."},
       {"trigger.toNode(node :: NODE, removedLabels :: MAP, removedNodeProperties :: MAP) :: NODE",
        deleted_entity_itself, "The node itself, because a trigger can read a deleted node directly."},
       {"trigger.toRelationship(rel :: RELATIONSHIP, removedRelationshipProperties :: MAP) :: RELATIONSHIP",
        deleted_entity_itself, "The relationship itself, because a trigger can read a deleted one directly."}});
}

}  // namespace graft::cypher::apoc
