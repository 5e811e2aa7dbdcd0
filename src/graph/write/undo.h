#pragma once

// Reverses the changes that one commit made to nodes and relationships, as part of a new commit. Deleted entities get
// their ids back, which is safe because no id is given twice (ADR 0003).
//
// A later commit conflicts with an undo only if its effect is still present. Commits can therefore be undone one by
// one, newest first.

#include <optional>
#include <string>

#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_map.h>

#include "graph/history/entity_set.h"
#include "graph/history/history_table.h"
#include "graph/write/mutations.h"

namespace graft::graph {

struct UndoConflict {
  TxId tx = 0;  // the conflicting later commit, or 0 for the undoing transaction itself
  std::string message;
};

// Checks and applies the undo of one commit. The work is charged to the WorkMeter.
class UndoPlan {
 public:
  // `view` must be unrestricted and outlive the plan. Fails with kArgument if the commit is outside the history window,
  // or changed no entity.
  static Result<UndoPlan> make(const GraphView& view, TxId tx, uint64_t now_us);

  EventCursor events() const { return {view_->reader(), tx_, 0}; }
  // Decodes the undo data of the commit's next event. Returns false after the last event.
  Result<bool> next(EventCursor* cursor, Event* event) const;
  // Returns false if the commit created the entity and the entity has since been deleted.
  bool has_work(const Event& event) const;
  std::optional<UndoConflict> conflict(const Event& event) const;

  // Reverses the commit in `transaction`, whose view the plan must have been made with. Returns the counts of reversed
  // events. Fails with kProcedureCallFailed on a conflict, with kTransactionTooLarge above max_change_bytes (0: no
  // limit), or with the error of a write. Roll back after any error.
  Result<EventCounts> apply(GraphMutations& transaction, uint64_t max_change_bytes) const;

 private:
  // A property or label that later commits changed. `value` is its state right after commit tx_, and `by` is the last
  // commit that changed it.
  template <class T>
  struct Overwritten {
    T value;
    TxId by;
  };
  struct LaterChanges {
    TxId existence = 0;     // the last commit that deleted or restored the entity
    bool complete = false;  // a later commit deleted the entity, so unlisted properties and labels were absent
    absl::btree_map<PropertyKeyId, Overwritten<Value>> properties;
    absl::btree_map<LabelId, Overwritten<bool>> labels;
  };

  UndoPlan(const GraphView& view, TxId tx) : view_(&view), tx_(tx) {}
  Status read_history();
  void note_later(const Event& event, TxId tx);
  const LaterChanges& later(EntityRef entity) const;
  std::optional<UndoConflict> conflict_of_creation(const Event& event) const;
  std::optional<UndoConflict> conflict_of_update(const Event& event) const;
  std::optional<UndoConflict> conflict_of_deletion(const Event& event) const;
  std::optional<UndoConflict> property_conflict(EntityRef entity, PropertyKeyId key) const;
  std::optional<UndoConflict> label_conflict(NodeId node, LabelId label) const;
  UndoConflict in_the_way(TxId tx, const std::string& what) const;
  TxId creator_of(EntityRef entity) const;
  std::string name_of(EntityRef entity) const;
  Status for_each(absl::FunctionRef<Status(const Event&)> visit, EventType from, EventType to) const;

  const GraphView* view_;
  TxId tx_;
  EntitySet own_;  // the entities that commit tx_ changed
  IdSet deleted_nodes_;
  // Later changes to the entities in own_, and to the end nodes of relationships that the commit deleted.
  absl::flat_hash_map<EntityRef, LaterChanges> later_;
  // The commits that created later relationships. Built on demand, for conflict messages.
  mutable std::optional<absl::flat_hash_map<EntityRef, TxId>> creators_;
};

// Fails with kArgument unless `tx` is a commit that the history still retains.
Status check_in_window(const HistoryState& state, int64_t tx);

}  // namespace graft::graph
