#include "graph/history/entity_state.h"

#include <algorithm>

#include "graph/history/event_values.h"
#include "graph/value/element_id.h"

namespace graft::graph {

EntityState EntityState::read(const GraphView& view, EntityRef entity) {
  EntityState state;
  state.exists = graph::exists(view, entity);
  if (!state.exists) return state;
  state.properties = properties_of(view, entity);
  if (entity.is_node()) state.labels = view.labels(entity.id());
  else state.relationship = view.relationship(entity.id());
  return state;
}

void EntityState::rewind(const Event& event) {
  if (event.operation == Operation::kCreate) {
    *this = {};
  } else if (event.operation == Operation::kDelete) {
    *this = {true, event.labels_removed, event.before, event.relationship};
  } else {
    labels = changed_labels(std::move(labels), event.labels_added, event.labels_removed);
    std::erase_if(properties, [&](const auto& p) { return find_property(event.before, p.first) != nullptr; });
    properties.insert(properties.end(), event.before.begin(), event.before.end());
  }
}

Value state_value(const Catalog& catalog, DatabaseNo database, EntityKind kind, const EntityState& state) {
  if (!state.exists) return {};
  PropertyList properties = state.properties;
  std::ranges::sort(properties, {},
                    [&](const auto& p) -> const std::string& { return catalog.property_key_name(p.first); });
  Map entries{{"properties", properties_value(catalog, properties)}};
  if (kind == EntityKind::kNode) {
    std::vector<LabelId> labels = state.labels;
    std::ranges::sort(labels, {}, [&](LabelId label) -> const std::string& { return catalog.label_name(label); });
    entries.emplace_back("labels", labels_value(catalog, labels));
  } else {
    entries.emplace_back("type", Value::string(catalog.type_name(state.relationship.type)));
    entries.emplace_back("start", Value::string(node_element_id(database, state.relationship.start)));
    entries.emplace_back("end", Value::string(node_element_id(database, state.relationship.end)));
  }
  return Value::map(std::move(entries));
}

}  // namespace graft::graph
