#include "graph/history/rewound_graph.h"

#include <algorithm>

#include "base/work_meter.h"

namespace graft::graph {

Status RewoundGraph::undo(const EncodedEvent& encoded, TxId tx, LaterEvents::End end) {
  if (encoded.type == EventType::kRelationshipCreated) deleted_relationships_.insert(encoded.id);
  if (encoded.type == EventType::kRelationshipDeleted && !watched_.created_nodes.empty()) {
    Event event;
    if (!decode_event(encoded, Enrichment::kOff, &event)) return damaged_history();
    for (const NodeId node : {event.relationship.start, event.relationship.end})
      if (watched_.created_nodes.contains(node)) restored_relationships_[node].push_back(encoded.id);
  }
  return undone_.add(encoded, tx, end);
}

bool RewoundGraph::exists(const GraphView& view, EntityRef entity) const {
  const LaterEvents::Changes& changes = undone_.of(entity);
  return changes.existence != 0 ? changes.existed : graph::exists(view, entity);
}

Value RewoundGraph::property(const GraphView& view, EntityRef entity, PropertyKeyId key) const {
  const LaterEvents::Changes& changes = undone_.of(entity);
  if (const auto found = changes.properties.find(key); found != changes.properties.end()) return found->second.value;
  return changes.complete ? Value() : property_of(view, entity, key);
}

PropertyList RewoundGraph::properties(const GraphView& view, EntityRef entity) const {
  const LaterEvents::Changes& changes = undone_.of(entity);
  PropertyList all = changes.complete ? PropertyList() : properties_of(view, entity);
  std::erase_if(all, [&](const auto& property) { return changes.properties.contains(property.first); });
  for (const auto& [key, property] : changes.properties) all.emplace_back(key, property.value);
  return all;
}

bool RewoundGraph::has_label(const GraphView& view, NodeId node, LabelId label) const {
  const LaterEvents::Changes& changes = undone_.of(EntityRef::node(node));
  if (const auto found = changes.labels.find(label); found != changes.labels.end()) return found->second.value;
  return !changes.complete && view.has_label(node, label);
}

std::vector<LabelId> RewoundGraph::labels(const GraphView& view, NodeId node) const {
  const LaterEvents::Changes& changes = undone_.of(EntityRef::node(node));
  std::vector<LabelId> all = changes.complete ? std::vector<LabelId>() : view.labels(node);
  std::erase_if(all, [&](LabelId label) { return changes.labels.contains(label); });
  for (const auto& [id, label] : changes.labels)
    if (label.value) all.push_back(id);
  std::ranges::sort(all);
  return all;
}

EntityState RewoundGraph::entity_state(const GraphView& view, EntityRef entity) const {
  if (!exists(view, entity)) return {};
  if (entity.is_node()) return {true, labels(view, entity.id()), properties(view, entity), {}};
  const LaterEvents::Changes& changes = undone_.of(entity);
  return {true, {}, properties(view, entity), changes.complete ? changes.relationship : view.relationship(entity.id())};
}

std::optional<RelationshipId> RewoundGraph::find_attached(const GraphView& view, NodeId node,
                                                          absl::FunctionRef<bool(RelationshipId)> is_ignored) const {
  const auto counts = [&](RelationshipId id) { return !is_ignored(id) && !deleted_relationships_.contains(id); };
  NeighbourCursor cursor;
  NeighbourRun run;
  view.expand(node, Direction::kBoth, {}, &cursor);
  while (cursor.next(&run)) {
    WorkMeter::steps(run.count);
    for (uint32_t i = 0; i < run.count; ++i)
      if (counts(run.relationship(i))) return run.relationship(i);
  }
  const auto restored = restored_relationships_.find(node);
  if (restored == restored_relationships_.end()) return std::nullopt;
  const auto found = std::ranges::find_if(restored->second, counts);
  return found == restored->second.end() ? std::nullopt : std::optional(*found);
}

}  // namespace graft::graph
