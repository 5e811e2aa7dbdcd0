#pragma once

// Reverses the changes that one commit made to nodes and relationships, as part of a new commit. Deleted entities get
// their ids back, which is safe because no id is given twice (ADR 0003).
//
// Later commits are in the way only where their effect remains. So commits can be undone one by one, newest first.

#include <optional>
#include <string>

#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_map.h>

#include "graph/history/entity_set.h"
#include "graph/history/history_table.h"
#include "graph/write/mutations.h"

namespace graft::graph {

struct UndoConflict {
  TxId tx = 0;  // the later commit; 0: the transaction that undoes
  std::string message;
};

// Long loops count their steps in WorkMeter.
class UndoPlan {
 public:
  // view: must outlive the plan, and hide nothing. kArgument: the commit is not in the window, or changed no entity.
  static Result<UndoPlan> make(const GraphView& view, TxId tx, uint64_t now_us);

  EventCursor events() const { return {view_->reader(), tx_, 0}; }
  // The commit's next event, with what an undo needs. False: no more, or the cursor's status is an error.
  Result<bool> next(EventCursor* cursor, Event* event) const;
  // False: the commit created the entity, and it is gone already.
  bool has_work(const Event& event) const;
  std::optional<UndoConflict> conflict(const Event& event) const;

  // Returns the numbers of the events that it reversed. transaction: the one whose view the plan was made with.
  // Errors: kProcedureCallFailed for a conflict, kTransactionTooLarge beyond max_change_bytes (0: no limit), and those
  // of its changes; roll back after one.
  Result<EventCounts> apply(GraphMutations& transaction, uint64_t max_change_bytes) const;

 private:
  // Something that later commits changed: as the commit left it, and the last of them.
  template <class T>
  struct Overwritten {
    T value;
    TxId by;
  };
  struct LaterChanges {
    TxId existence = 0;     // the last commit that deleted or restored the entity
    bool complete = false;  // it was deleted: whatever is not listed here was absent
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
  EntitySet own_;  // what the commit changed
  IdSet deleted_nodes_;
  absl::flat_hash_map<EntityRef, LaterChanges> later_;  // of own_, and of the ends of its deleted relationships
  mutable std::optional<absl::flat_hash_map<EntityRef, TxId>> creators_;  // of later relationships; read at a conflict
};

// kArgument unless tx is a commit in the window.
Status check_in_window(const HistoryState& state, int64_t tx);

}  // namespace graft::graph
