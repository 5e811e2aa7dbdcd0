#pragma once

// The watched entities as they would be after some later commits had been undone. The preview of a statement's undo
// judges each batch by that state, since the later batches would be undone first. Without commits, it shows the view.

#include <optional>
#include <vector>

#include "graph/history/later_events.h"

namespace graft::graph {

class RewoundGraph {
 public:
  explicit RewoundGraph(const WatchedEntities& watched) : watched_(watched), undone_(watched) {}

  // Assumes that the event has been undone; see LaterEvents::add().
  Status undo(const EncodedEvent& encoded, TxId tx, LaterEvents::End end);

  bool exists(const GraphView& view, EntityRef entity) const;
  Value property(const GraphView& view, EntityRef entity, PropertyKeyId key) const;
  PropertyList properties(const GraphView& view, EntityRef entity) const;  // unsorted, and may include nulls
  bool has_label(const GraphView& view, NodeId node, LabelId label) const;
  std::vector<LabelId> labels(const GraphView& view, NodeId node) const;
  RelationshipRecord relationship(const GraphView& view, RelationshipId id) const;
  // Returns a relationship of a watched node that is not in `ignored`. A watched commit must have created the node.
  std::optional<RelationshipId> find_attached(const GraphView& view, NodeId node, const EntitySet& ignored) const;
  bool restores_relationships() const { return !restored_relationships_.empty(); }  // of such nodes

 private:
  const WatchedEntities& watched_;
  LaterEvents undone_;
  IdSet deleted_relationships_;                                                      // by the undo
  absl::flat_hash_map<NodeId, std::vector<RelationshipId>> restored_relationships_;  // by their ends
};

}  // namespace graft::graph
