#pragma once

// Reverses the changes that one commit made to nodes and relationships, as part of a new commit. Deleted entities get
// their ids back, which is safe because no id is given twice (ADR 0003).
//
// A later commit conflicts with an undo only if its effect is still present. Commits can therefore be undone one by
// one, newest first. A conflict names the first commit that brought about the present state. The last such commit may
// be an undo, and the advice to undo that one would lead in a circle.
//
// A later commit is also in the way if it has written the same value anew, unless that commit is an undo. Flags and
// counters often return to an earlier value.

#include <memory>
#include <optional>
#include <string>

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include "graph/history/retained_history.h"
#include "graph/history/rewound_graph.h"
#include "graph/write/mutations.h"

namespace graft::graph {

struct UndoConflict {
  TxId tx = 0;  // the conflicting later commit, or 0 for the undoing transaction itself
  std::string message;
};

// The knowledge about later commits that the undo of one commit needs, or the undos of several commits share.
struct UndoScope {
  explicit UndoScope(std::shared_ptr<const RetainedHistory> retained) : history(std::move(retained)) {}
  UndoScope(const UndoScope&) = delete;
  UndoScope& operator=(const UndoScope&) = delete;

  const std::shared_ptr<const RetainedHistory> history;
  TxId oldest_tx = 0;  // of the commits to undo
  WatchedEntities watched;
  LaterEvents later{watched};  // all commits after the one that is undone next
  RewoundGraph state{watched};

  // Among the later commits that stay, the last one that has updated a property or label.
  struct LastUpdate {
    TxId tx = 0;
    bool is_undo = false;
  };
  using LastUpdates = absl::flat_hash_map<std::pair<EntityRef, uint32_t>, LastUpdate>;
  LastUpdates property_updates, label_updates;

  // The remaining fields only name the commit in a conflict's message, and are brought up to date on demand.
  struct PropertyChange {
    TxId tx = 0;
    uint64_t old_value_hash = 0;
  };
  mutable absl::flat_hash_map<std::pair<EntityRef, PropertyKeyId>, std::vector<PropertyChange>> property_changes;
  mutable absl::flat_hash_map<RelationshipId, TxId> creators;  // of the relationships at the watched nodes
  mutable TxId property_changes_tx = 0, creators_tx = 0;       // the last commit that each map covers
};

// The changes of a split commit that earlier undos have reversed already.
class ReversedChanges {
 public:
  Status add_undo(const storage::PageReader& history, TxId undo);
  void remove_from(Event* event) const;
  bool leaves_nothing_of(const Event& rest) const;  // after remove_from()
  bool has_whole(EntityRef entity) const { return whole_.contains(entity); }

 private:
  EntitySet whole_;  // their creation or deletion is reversed
  absl::flat_hash_set<std::pair<EntityRef, uint32_t>> properties_, labels_;
};

struct UndoVerdict {
  // For each entity with a conflict: the part of its update that can be reversed, or nullopt if the entity stays.
  using Remainders = absl::flat_hash_map<EntityRef, std::optional<Event>>;

  std::optional<UndoConflict> conflict;  // the first one
  // The other fields are incomplete after a conflict, unless the commit may be split.
  EventCounts counts{};  // of the events that are reversed, wholly or in part
  Remainders remainders;
  bool passes_over_creation = false;  // a created entity is deleted now, but another undo may bring it back
};

// Checks and applies the undo of one commit. The work is charged to the WorkMeter.
class UndoPlan {
 public:
  // For a commit that `scope` watches. `view` must be unrestricted. It and `reversed` must outlive the plan.
  static Result<UndoPlan> make(const GraphView& view, TxId tx, std::shared_ptr<const UndoScope> scope,
                               const ReversedChanges& reversed);

  TxId tx() const { return tx_; }
  const RewoundGraph& state() const { return scope_->state; }  // on which the undo would work
  EventCursor events() const { return {scope_->history->start(), tx_, 0}; }
  // Decodes the undo data of the commit's next event. Returns false after the last event.
  Result<bool> next(EventCursor* cursor, Event* event) const;
  // Returns false if the event is reversed already, or if it created an entity that has since been deleted.
  bool has_work(const Event& event) const;
  std::optional<UndoConflict> conflict(const Event& event) const;
  // Checks all events. Call it before conflict() if the commit may be split, since a relationship that stays keeps its
  // nodes too.
  Result<UndoVerdict> judge(bool may_split);

  // Reverses the commit in `transaction`, whose view the plan must have been made with. If the verdict has a conflict,
  // the commit is split. Fails with kTransactionTooLarge above max_change_bytes (0: no limit), or with the error of a
  // write. Roll back after any error.
  Status apply(const UndoVerdict& verdict, GraphMutations& transaction, uint64_t max_change_bytes) const;

 private:
  using LaterChanges = LaterEvents::Changes;

  UndoPlan(const GraphView& view, TxId tx, std::shared_ptr<const UndoScope> scope, const ReversedChanges& reversed)
      : view_(&view), tx_(tx), scope_(std::move(scope)), reversed_(&reversed) {}
  const LaterChanges& later(EntityRef entity) const { return scope_->later.of(entity); }
  bool exists(EntityRef entity) const { return state().exists(*view_, entity); }
  std::optional<UndoConflict> conflict_of_creation(const Event& event) const;
  std::optional<UndoConflict> conflict_of_update(const Event& event) const;
  std::optional<UndoConflict> conflict_of_deletion(const Event& event) const;
  std::optional<UndoConflict> property_conflict(EntityRef entity, PropertyKeyId key) const;
  std::optional<UndoConflict> label_conflict(NodeId node, LabelId label) const;
  std::optional<Event> remainder_of(const Event& event) const;
  UndoConflict in_the_way(TxId tx, const std::string& what) const;
  TxId writer_of(EntityRef entity, PropertyKeyId key) const;
  TxId creator_of(RelationshipId id) const;
  std::string name_of(EntityRef entity) const;
  Status for_each(absl::FunctionRef<Status(const Event&)> visit, EventType from, EventType to) const;

  const GraphView* view_;
  TxId tx_;
  std::shared_ptr<const UndoScope> scope_;
  const ReversedChanges* reversed_;
  WatchedEntities own_;  // of commit tx_
  EventCounts event_counts_{};
  absl::flat_hash_map<RelationshipId, UndoConflict> kept_relationships_;  // created by a commit that is split
};

}  // namespace graft::graph
