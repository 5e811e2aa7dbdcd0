#include "graph/history/label_trail.h"

#include <algorithm>

#include "graph/catalog/catalog_data.h"

namespace graft::graph {

constexpr uint64_t kEventsPerCheck = 4096;

Result<LabelTrail> follow_labels(LabelTrail trail, const GraphView& past, const GraphView& present,
                                 absl::FunctionRef<Status(uint64_t)> check) {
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
      // The node is deleted later; use the labels from its last deletion.
      if (event.type != EventType::kNodeDeleted) continue;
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

Result<std::shared_ptr<const LaterLabels>> compare_labels(const GraphView& snapshot, const GraphView& present,
                                                          absl::FunctionRef<Status(uint64_t)> check) {
  const auto nodes_of = [](const GraphView& view) { return table_of(view.meta().generation, LocalTable::kNodes); };
  bool same_sets = true;
  for (LabelSetId set = 0; set < snapshot.label_sets().size(); ++set)
    same_sets = same_sets && snapshot.label_sets().set(set) == present.label_sets().set(set);

  for (const auto& [name, label] : present.catalog_data().label_tokens().by_name())
    same_sets = same_sets && snapshot.catalog_data().label(name) == label;
  auto later = std::make_shared<LaterLabels>();
  bool has_deleted = false;
  const auto compare = [&](NodeId node, const std::vector<LabelId>* now) {
    has_deleted = has_deleted || now == nullptr;
    if (now == nullptr) return later->put(node, LaterLabels::unknown());
    std::vector<LabelId> labels;  // a name that was dropped and used again has another number
    for (const LabelId label : *now)
      labels.push_back(snapshot.catalog_data().label(present.catalog_data().label_name(label)).value_or(kNoToken));
    std::ranges::sort(labels);
    labels == snapshot.labels(node) ? later->erase(node) : later->put(node, labels);
  };
  Status status;
  snapshot.reader().for_each_page(nodes_of(snapshot), 0, [&](storage::PageNo block, storage::PageView page) {
    const storage::PageView now = present.reader().page(nodes_of(present), block);
    if (same_sets && now == page) return true;
    for_each_live(reinterpret_cast<const NodeBlock*>(page.data())->live, 0, [&](uint32_t slot) {
      const NodeId node = block << kSlotBits | slot;
      compare(node, present.label_set(node));
      return true;
    });
    status = check(later->bytes());
    return status.ok();
  });
  GRAFT_TRY(status);
  if (const HistoryState history = read_history_state(present.reader());
      has_deleted && history.last_tx > history.base_tx) {
    EventCursor events(present.reader(), history.base_tx + 1, 0);
    Event deletion;
    uint64_t seen = 0;
    for (EncodedEvent event; events.next(&event);) {
      if (++seen % kEventsPerCheck == 0) GRAFT_TRY(check(later->bytes()));
      if (event.type != EventType::kNodeDeleted || !snapshot.label_set(event.id) || present.label_set(event.id))
        continue;
      if (!decode_event(event, Enrichment::kOff, &deletion)) return damaged_history();
      compare(event.id, &deletion.labels_removed);
    }
    GRAFT_TRY(events.status());
  }
  return std::shared_ptr<const LaterLabels>(std::move(later));
}

}  // namespace graft::graph
