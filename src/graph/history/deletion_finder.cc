#include "graph/history/deletion_finder.h"

namespace graft::graph {

std::vector<EntityRef> missing_entities(const GraphView& view, const Event& event) {
  std::vector<EntityRef> missing;
  if (event.operation != Operation::kDelete && !exists(view, event.entity)) missing.push_back(event.entity);
  if (event.entity.is_node()) return missing;
  for (const NodeId end : {event.relationship.start, event.relationship.end}) {
    if (!view.node_exists(end)) missing.push_back(EntityRef::node(end));
  }
  return missing;
}

Status DeletionFinder::scan(Position from) {
  constexpr size_t kEventsServed = 16'384;  // bounds the memory
  deletions_.clear();
  const GraphView unrecorded = view_.unrecorded();
  EventCursor events(view_.reader(), from.tx, from.seq);
  EncodedEvent encoded;
  Event event;
  for (size_t seen = 0, found = 0; (seen == 0 || found < deletions_.size()) && events.next(&encoded); ++seen) {
    if (seen < kEventsServed) {
      if (!decode_event(encoded, events.summary().capture, &event)) return damaged_history();
      for (const EntityRef entity : missing_entities(unrecorded, event)) deletions_.try_emplace(entity);
    }
    if (operation_of(encoded.type) != Operation::kDelete) continue;
    const auto wanted = deletions_.find(encoded.entity());
    if (wanted == deletions_.end() || wanted->second.tx != 0) continue;
    wanted->second = {events.tx(), events.seq()};
    ++found;
  }
  return events.status();
}

Result<std::optional<DeletedEntity>> DeletionFinder::last_state(EntityRef entity, const ChangeStream& stream) {
  if (!deletions_.contains(entity)) GRAFT_TRY(scan({stream.cursor().tx, stream.seq()}));
  const Position at = deletions_[entity];
  if (at.tx == 0) return std::optional<DeletedEntity>();
  EventCursor events(view_.reader(), at.tx, at.seq);
  EncodedEvent encoded;
  Event deletion;
  if (!events.next(&encoded) || !decode_event(encoded, Enrichment::kOff, &deletion)) return damaged_history();
  return std::optional(
      DeletedEntity{std::move(deletion.labels_removed), std::move(deletion.before), deletion.relationship});
}

}  // namespace graft::graph
