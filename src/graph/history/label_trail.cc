#include "graph/history/label_trail.h"

namespace graft::graph {

Result<LabelTrail> follow_labels(LabelTrail trail, const GraphView& past, const GraphView& present,
                                 absl::FunctionRef<Status(uint64_t)> check) {
  constexpr uint64_t kEventsPerCheck = 4096;
  const TxId last_tx = read_history_state(present.reader()).last_tx;
  if (last_tx <= trail.through) return trail;
  std::shared_ptr<LaterLabels> own;  // a copy, made at the first difference
  EventCursor events(present.reader(), trail.through + 1, 0);
  Event deletion;
  uint64_t seen = 0;
  for (EncodedEvent event; events.next(&event);) {
    if (++seen % kEventsPerCheck == 0) GRAFT_TRY(check(trail.labels->bytes()));
    const std::vector<LabelId>* then = event.entity().is_node() ? past.label_set(event.id) : nullptr;
    if (then == nullptr) continue;
    const std::vector<LabelId>* latest = present.label_set(event.id);
    if (latest == nullptr) {
      if (event.type != EventType::kNodeDeleted) continue;  // a deletion follows, and the last one counts
      if (!decode_event(event, Enrichment::kOff, &deletion)) return damaged_history();
      latest = &deletion.labels_removed;
    }
    const std::vector<LabelId>* known = trail.labels->find(event.id);
    if (*latest == *(known != nullptr ? known : then)) continue;
    if (own == nullptr) trail.labels = own = std::make_shared<LaterLabels>(*trail.labels);
    *latest == *then ? own->erase(event.id) : own->put(event.id, *latest);
  }
  GRAFT_TRY(events.status());
  GRAFT_TRY(check(trail.labels->bytes()));
  trail.through = last_tx;
  return trail;
}

}  // namespace graft::graph
