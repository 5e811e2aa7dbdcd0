#include "graph/history/later_events.h"

#include <algorithm>

#include "base/check.h"
#include "base/work_meter.h"

namespace graft::graph {

Status for_each_recorded_event(const storage::PageReader& history, TxId after, TxId last,
                               absl::FunctionRef<Status(const EncodedEvent&, TxId)> visit) {
  if (after >= last) return {};
  EventCursor cursor(history, after + 1, 0);
  for (EncodedEvent encoded; cursor.next(&encoded) && cursor.tx() <= last;) {
    WorkMeter::steps(1);
    GRAFT_TRY(visit(encoded, cursor.tx()));
  }
  return cursor.status();
}

Status WatchedEntities::add_event(const EncodedEvent& encoded) {
  changed.insert(encoded.entity());
  if (encoded.type == EventType::kNodeCreated) created_nodes.insert(encoded.id);
  if (encoded.type == EventType::kNodeDeleted) deleted_nodes.insert(encoded.id);
  if (encoded.type != EventType::kRelationshipDeleted) return {};
  Event event;
  if (!decode_event(encoded, Enrichment::kOff, &event)) return damaged_history();
  ends.insert(event.relationship.start);
  ends.insert(event.relationship.end);
  return {};
}

Status WatchedEntities::add_commit(const storage::PageReader& history, TxId tx) {
  return for_each_recorded_event(history, tx - 1, tx,
                                 [&](const EncodedEvent& event, TxId) { return add_event(event); });
}

Status LaterEvents::add(const EncodedEvent& encoded, TxId tx, End end) {
  const EntityRef entity = encoded.entity();
  const Operation operation = operation_of(encoded.type);
  const bool is_changed = watched_.changed.contains(entity);
  if (!is_changed && !(operation != Operation::kUpdate && entity.is_node() && watched_.ends.contains(entity.id())))
    return {};
  Changes& changes = changes_[entity];
  if (operation != Operation::kUpdate && (end == End::kEarliest || changes.existence == 0)) {
    changes.existence = tx;
    changes.existed = operation == Operation::kDelete;
  }
  if (!is_changed) return {};

  Event event;
  if (!decode_event(encoded, Enrichment::kOff, &event)) return damaged_history();
  if (operation == Operation::kDelete && end == End::kEarliest) {  // the event lists all that the entity had
    for (auto& [key, property] : changes.properties) property.value = Value();
    for (auto& [id, label] : changes.labels) label.value = false;
  }
  note_values(event, tx, end, &changes);
  if (operation == Operation::kDelete) {
    changes.complete = true;
    changes.relationship = event.relationship;
  }
  return {};
}

void LaterEvents::add_update(const Event& event, TxId tx, End end) {
  GRAFT_CHECK(event.operation == Operation::kUpdate);
  if (watched_.changed.contains(event.entity)) note_values(event, tx, end, &changes_[event.entity]);
}

void LaterEvents::note_values(const Event& event, TxId tx, End end, Changes* changes) {
  const auto note = [&](auto& items, uint32_t token, auto old) {
    const auto [item, is_new] = items.try_emplace(token, Overwritten<decltype(old)>{{}, tx, tx});
    if (end == End::kEarliest || (is_new && !changes->complete)) item->second.value = std::move(old);
    item->second.first = std::min(item->second.first, tx);
    item->second.last = std::max(item->second.last, tx);
  };
  for (const auto& [key, old] : event.before) note(changes->properties, key, old);
  for (const LabelId label : event.labels_removed) note(changes->labels, label, true);
  for (const LabelId label : event.labels_added) note(changes->labels, label, false);
}

const LaterEvents::Changes& LaterEvents::of(EntityRef entity) const {
  static const Changes kNone;
  const auto found = changes_.find(entity);
  return found == changes_.end() ? kNone : found->second;
}

}  // namespace graft::graph
