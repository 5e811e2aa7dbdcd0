#pragma once

// The watched entities as they would be after some later commits had been undone. The preview of a selection's undo
// judges each commit by that state, since the later commits would be undone first. Without commits, it shows the view.

#include <optional>
#include <vector>

#include "graph/history/entity_state.h"
#include "graph/history/later_events.h"

namespace graft::graph {

class RewoundGraph {
 public:
  explicit RewoundGraph(const WatchedEntities& watched) : watched_(watched), undone_(watched) {}

  // Assumes that the event has been undone; see LaterEvents::add().
  Status undo(const EncodedEvent& encoded, TxId tx, LaterEvents::End end);
  void undo_update(const Event& event, TxId tx, LaterEvents::End end) { undone_.add_update(event, tx, end); }
  // The relationships that the undone commits have created do not depend on what is watched, so they can be handed on.
  void take_deleted_relationships(RewoundGraph* from) {
    deleted_relationships_ = std::move(from->deleted_relationships_);
  }

  bool exists(const GraphView& view, EntityRef entity) const;
  Value property(const GraphView& view, EntityRef entity, PropertyKeyId key) const;
  PropertyList properties(const GraphView& view, EntityRef entity) const;  // unsorted, and may include nulls
  bool has_label(const GraphView& view, NodeId node, LabelId label) const;
  std::vector<LabelId> labels(const GraphView& view, NodeId node) const;
  EntityState entity_state(const GraphView& view, EntityRef entity) const;
  // Returns a relationship of a watched node, other than the ignored ones. A watched commit must have created the node.
  std::optional<RelationshipId> find_attached(const GraphView& view, NodeId node,
                                              absl::FunctionRef<bool(RelationshipId)> is_ignored) const;

 private:
  const WatchedEntities& watched_;
  LaterEvents undone_;
  IdSet deleted_relationships_;                                                      // by the undo
  absl::flat_hash_map<NodeId, std::vector<RelationshipId>> restored_relationships_;  // by their ends
};

}  // namespace graft::graph
